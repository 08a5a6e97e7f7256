/** The end of a message about lost items. */
export const STORE_THEM = 'use a Topic if none may be lost, or see docs/recipes/devices.md'
