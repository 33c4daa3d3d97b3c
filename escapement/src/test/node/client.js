// What JavaScriptClient runs. It converts records with the example in docs/wire.
//   node client.js BROKER send TOPIC MODE   sends the {key, event} in the JSON array on stdin
//   node client.js BROKER read GROUP FROM_BEGINNING TOPIC...   prints a line of JSON for each record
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

({ send, read })[command](...rest);
