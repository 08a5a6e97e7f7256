import { connection } from 'next/server'
import { mosaik } from '../../mosaik'

export async function GET() {
  await connection() // `next build` stops here, and starts no node
  const { visits } = await mosaik()
  return Response.json({ visits: (await visits.increment('home')).result })
}
