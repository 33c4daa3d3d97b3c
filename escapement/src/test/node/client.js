// What JavaScriptClient runs. It converts records with the example in docs/wire.
//   node client.js BROKER send TOPIC MODE   sends the {key, event} in the JSON array on stdin
//   node client.js BROKER read GROUP FROM_BEGINNING TOPIC...   prints a line of JSON for each record
//   node client.js BROKER convert   prints what kafkajs gets for data of each type in binary mode
const { readFileSync } = require("node:fs");
const { CloudEvent, Kafka: binding } = require("cloudevents");
const { Kafka } = require("kafkajs");
const { toEvent, toRecord } = require("../../../../docs/wire/producer.js");

const [broker, command, ...rest] = process.argv.slice(2);
const kafka = new Kafka({ brokers: [broker] });

async function send(topic, mode) {
  const producer = kafka.producer();
  await producer.connect();
  for (const { key, event } of JSON.parse(readFileSync(0, "utf8"))) {
    await producer.send({ topic, messages: [toRecord(binding[mode](new CloudEvent(event)), key)] });
  }
  await producer.disconnect();
}

async function read(groupId, fromBeginning, ...topics) {
  const consumer = kafka.consumer({ groupId });
  consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || process.exit(1));
  const fetching = consumer.on(consumer.events.FETCH, () => {
    console.error("fetching");
    fetching();
  });
  await consumer.connect();
  await consumer.subscribe({ topics, fromBeginning: fromBeginning === "true" });
  await consumer.run({ eachMessage: async (record) => console.log(JSON.stringify(seen(record))) });
}

function seen({ topic, message }) {
  const key = message.key?.toString();
  if (/\.(receipts|outcomes)$/.test(topic)) {
    const event = toEvent(message);
    event.validate();
    const { specversion, id, source, type, time, datacontenttype } = event;
    const attributes = { specversion, id, source, type, time, datacontenttype };
    return { topic, key, attributes, value: JSON.stringify(event.data) };
  }
  const headers = Object.entries(message.headers).map(([name, value]) => [name, `${value}`]);
  return { topic, key, attributes: Object.fromEntries(headers), value: message.value?.toString() };
}

function convert() {
  for (const more of [
    { data: new Uint8Array([0, 104, 105]).subarray(1) },
    { data: "room 12" },
    { data: "room 12", datacontenttype: "text/plain" },
    { data: { n: 1 }, dueat: new Date(0) },
  ]) {
    const event = new CloudEvent({ source: "/s", type: "t", ...more });
    const { headers, value } = toRecord(binding.binary(event));
    console.log([headers["content-type"], headers.ce_dueat, value].filter(Boolean).join(" "));
  }
}

({ send, read, convert })[command](...rest);
