use {
	serde_json::Value,
	std::io::{BufRead, Write},
	tokio::sync::mpsc,
};

/// What the process that started this one says.
pub struct Orders(mpsc::UnboundedReceiver<Value>);

impl Orders {
	pub fn listen() -> Self {
		let (sender, receiver) = mpsc::unbounded_channel();
		std::thread::spawn(move || {
			for line in std::io::stdin().lock().lines().map_while(Result::ok) {
				if let Ok(order) = serde_json::from_str(&line) {
					let _ = sender.send(order);
				}
			}
		});
		Self(receiver)
	}

	/// `None` when stdin has ended, which is the order to end.
	pub async fn next(&mut self) -> Option<Value> {
		self.0.recv().await
	}
}

pub fn tell(message: Value) {
	let mut out = std::io::stdout().lock();
	let _ = writeln!(out, "{message}").and_then(|()| out.flush());
}
