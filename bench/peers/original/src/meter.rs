use {
	crate::{
		Outcome,
		orders::{Orders, tell},
	},
	serde_json::json,
	std::{
		sync::{
			Mutex,
			atomic::{AtomicU64, Ordering::Relaxed},
		},
		time::{Duration, Instant},
	},
	tokio::time::sleep,
};

/// Counts what was sent or has arrived, and answers each `measure` with what a window of time has brought.
#[derive(Default)]
pub struct Meter {
	items: AtomicU64,
	latencies: Mutex<Vec<f64>>,
}

impl Meter {
	pub fn count(&self) {
		self.items.fetch_add(1, Relaxed);
	}

	pub fn took(&self, ms: f64) {
		self.latencies.lock().unwrap().push(ms);
	}

	pub async fn serve(&self, mut orders: Orders) -> Outcome {
		while let Some(order) = orders.next().await {
			match order["type"].as_str() {
				Some("warm") => {
					let items = order["items"].as_u64().unwrap_or(0);
					while self.items.load(Relaxed) < items {
						sleep(Duration::from_millis(50)).await;
					}
					tell(json!({ "type": "warmed" }));
				}
				Some("measure") => self.measure(order["ms"].as_u64().unwrap_or(1_000)).await,
				_ => {}
			}
		}
		Ok(())
	}

	async fn measure(&self, ms: u64) {
		let (begun, items, cpu) = (Instant::now(), self.items.load(Relaxed), cpu_seconds());
		self.latencies.lock().unwrap().clear();
		sleep(Duration::from_millis(ms)).await;
		let seconds = begun.elapsed().as_secs_f64();
		let items = self.items.load(Relaxed) - items;
		let (p50, p99) = quantiles(std::mem::take(&mut *self.latencies.lock().unwrap()));
		tell(json!({ "type": "measured", "seconds": seconds, "items": items, "cpu": cpu_seconds() - cpu, "p50": p50, "p99": p99 }));
	}
}

pub fn quantiles(mut values: Vec<f64>) -> (Option<f64>, Option<f64>) {
	values.sort_by(f64::total_cmp);
	let at = |share: f64| values.get(((values.len() as f64 * share) as usize).min(values.len().saturating_sub(1))).copied();
	(at(0.5), at(0.99))
}

/// Monotonic milliseconds, the same for all processes of a machine.
pub fn now() -> f64 {
	let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
	// SAFETY: it writes to `time`, and to nothing else.
	unsafe { libc::clock_gettime(libc::CLOCK_MONOTONIC, &raw mut time) };
	time.tv_sec as f64 * 1e3 + time.tv_nsec as f64 / 1e6
}

/// CPU time of this process, all its threads.
fn cpu_seconds() -> f64 {
	let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
	// SAFETY: as above.
	unsafe { libc::clock_gettime(libc::CLOCK_PROCESS_CPUTIME_ID, &raw mut time) };
	time.tv_sec as f64 + time.tv_nsec as f64 / 1e9
}
