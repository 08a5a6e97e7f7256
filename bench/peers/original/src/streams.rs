use {
	crate::{
		Outcome, Place,
		meter::{Meter, now},
		orders::{Orders, tell},
		start,
	},
	bytes::Bytes,
	mosaik::{Datum, Network, Tag},
	serde::{Deserialize, Serialize},
	serde_json::json,
	std::{sync::Arc, time::Duration},
};

/// As much as the nodes beside this one may buffer.
const BUFFER_SIZE: usize = 8_192;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Flow {
	items: String,
	#[serde(default)]
	timed: bool,
	#[serde(default)]
	consumers: usize,
	per_second: Option<f64>,
}

#[derive(Clone, Serialize, Deserialize)]
struct Order {
	id: u64,
	at: f64,
	symbol: String,
	side: String,
	price: f64,
	quantity: u32,
	trader: String,
	note: String,
}

pub async fn consume(place: Place, flow: Flow, orders: Orders) -> Outcome {
	let network = start(place).await?;
	let meter = Arc::new(Meter::default());
	if flow.items == "bytes" {
		let timed = flow.timed;
		receive(&network, &meter, move |meter, item: &Bytes| {
			if timed && let Some(sent) = item.first_chunk::<8>() {
				meter.took(now() - f64::from_be_bytes(*sent));
			}
		});
	} else {
		receive(&network, &meter, |_, _: &Order| {});
	}
	tell(json!({ "type": "ready", "address": network.local().addr() }));
	meter.serve(orders).await
}

fn receive<T: Datum>(network: &Network, meter: &Arc<Meter>, look: impl Fn(&Meter, &T) + Send + Sync + 'static) {
	let mut consumer = network.streams().consume::<T>();
	let meter = Arc::clone(meter);
	tokio::spawn(async move {
		let mut is_first = true;
		while let Some(item) = consumer.recv().await {
			look(&meter, &item);
			meter.count();
			if std::mem::take(&mut is_first) {
				tell(json!({ "type": "first", "at": now() }));
			}
		}
	});
}

pub async fn produce(place: Place, flow: Flow, orders: Orders) -> Outcome {
	let network = start(place).await?;
	let meter = Arc::new(Meter::default());
	if flow.items == "bytes" {
		let item = Bytes::from(vec![7_u8; 256]);
		send(&network, &meter, &flow, move |_| item.clone()).await?;
	} else {
		send(&network, &meter, &flow, order).await?;
	}
	meter.serve(orders).await
}

async fn send<T: Datum + Sync>(
	network: &Network,
	meter: &Arc<Meter>,
	flow: &Flow,
	make: impl Fn(u64) -> T + Send + 'static,
) -> Outcome {
	let producer = network.streams().producer::<T>().with_buffer_size(BUFFER_SIZE).disconnect_lagging(false).build()
		.map_err(|_| "there is a producer already")?;
	// A consumer that hears of a producer for the first time measures its distance, and then waits for another word of it, which
	// may never come. A new tag is one.
	let mut subscribed = producer.when().subscribed().minimum_of(flow.consumers);
	for n in 0.. {
		if tokio::time::timeout(Duration::from_secs(1), &mut subscribed).await.is_ok() {
			break;
		}
		network.discovery().add_tags(Tag::from(format!("reminder {n}").as_str()));
	}
	tell(json!({ "type": "ready" }));
	let meter = Arc::clone(meter);
	if let Some(per_second) = flow.per_second {
		return pace(network, per_second).await;
	}
	tokio::spawn(async move {
		// Not `feed`: who waits there while the producer is offline is never woken.
		for id in 0.. {
			while producer.try_send(make(id)).is_err() {
				tokio::time::sleep(Duration::from_millis(1)).await;
			}
			meter.count();
		}
	});
	Ok(())
}

/// Items that say when they were sent, evenly.
async fn pace(network: &Network, per_second: f64) -> Outcome {
	let producer = network.streams().produce::<Bytes>();
	tokio::spawn(async move {
		let begun = now();
		let mut turns = tokio::time::interval(Duration::from_millis(1));
		let mut sent = 0.0;
		loop {
			turns.tick().await;
			while sent < (now() - begun) / 1e3 * per_second {
				let mut item = vec![0_u8; 256];
				item[..8].copy_from_slice(&now().to_be_bytes());
				let _ = producer.try_send(item.into());
				sent += 1.0;
			}
		}
	});
	Ok(())
}

fn order(id: u64) -> Order {
	Order {
		id,
		at: 1.5,
		symbol: "ETH/USDC".into(),
		side: "bid".into(),
		price: 3812.25,
		quantity: 17,
		trader: "trader-7".into(),
		note: "x".repeat(155),
	}
}
