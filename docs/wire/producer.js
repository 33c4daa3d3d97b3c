// npm install cloudevents kafkajs && node producer.js [BROKER [TOPIC_PREFIX]]
const { CloudEvent, Kafka: binding } = require("cloudevents");
const { Kafka } = require("kafkajs");

/** For producer.send. The SDK leaves undefined headers, and values that kafkajs can't write. */
function toRecord(message, key) {
  const headers = asText(message.headers);
  const { value } = message;
  if (value === undefined) return { key, headers, value: null };
  if (ArrayBuffer.isView(value)) {
    return { key, headers, value: Buffer.from(value.buffer, value.byteOffset, value.byteLength) };
  }
  // As in structured mode, data is JSON unless it is a string with another content type.
  const type = (headers["content-type"] ??= "application/json");
  const isJsonData = "ce_id" in headers && /^[^;]*[/+]json\s*(;|$)/i.test(type);
  return { key, headers, value: typeof value === "string" && !isJsonData ? value : JSON.stringify(value) };
}

/** For a receipt or an outcome. kafkajs gives buffers, but the SDK expects strings. */
function toEvent({ key, headers, value }) {
  return binding.toEvent({ key: key?.toString(), headers: asText(headers), value });
}

function asText(headers) {
  const present = Object.entries(headers).filter(([, value]) => value != null);
  return Object.fromEntries(present.map(([name, value]) => [name, value instanceof Date ? value.toISOString() : `${value}`]));
}

async function main(broker = "127.0.0.1:19092", prefix = "escapement") {
  const event = new CloudEvent({
    source: "/shop",
    id: "booking-21",
    type: "demo.booking.close",
    tenant: "acme",
    delayms: 1800000,
    datacontenttype: "application/json",
    data: { number: 21 },
  });
  const key = `${event.source}|${event.id}`; // a cancellation needs the same key
  const producer = new Kafka({ brokers: [broker] }).producer();
  await producer.connect();
  const message = binding.binary(event); // or binding.structured(event)
  const [sent] = await producer.send({ topic: `${prefix}.requests`, messages: [toRecord(message, key)] });
  console.log(`sent to ${sent.topicName}, partition ${sent.partition}, offset ${sent.baseOffset}`);
  await producer.disconnect();
}

module.exports = { toRecord, toEvent };
if (require.main === module) main(...process.argv.slice(2));
