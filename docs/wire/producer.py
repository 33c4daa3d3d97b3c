import json
from confluent_kafka import Producer

event = {
    "specversion": "1.0",
    "source": "/shop",
    "id": "booking-18",
    "type": "demo.booking.close",
    "tenant": "acme",
    "delayms": 1800000,
    "data": {"number": 18},
}


def delivered(error, message):
    print(error or f"sent to {message.topic()}, partition {message.partition()}, offset {message.offset()}")


producer = Producer({"bootstrap.servers": "127.0.0.1:19092", "partitioner": "murmur2_random"})
key = f"{event['source']}|{event['id']}"  # a cancellation needs the same key
producer.produce("escapement.requests", json.dumps(event), key=key, on_delivery=delivered)
producer.flush()
