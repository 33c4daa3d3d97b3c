package main

import (
	"fmt"

	"github.com/confluentinc/confluent-kafka-go/v2/kafka"
)

func main() {
	producer, err := kafka.NewProducer(&kafka.ConfigMap{"bootstrap.servers": "127.0.0.1:19092", "partitioner": "murmur2_random"})
	if err != nil {
		panic(err)
	}
	topic := "escapement.requests"
	event := `{"specversion":"1.0","source":"/shop","id":"booking-19","type":"demo.booking.close","tenant":"acme","delayms":1800000,"data":{"number":19}}`
	producer.ProduceChannel() <- &kafka.Message{
		TopicPartition: kafka.TopicPartition{Topic: &topic, Partition: kafka.PartitionAny},
		Key:            []byte("/shop|booking-19"), // a cancellation needs the same key
		Value:          []byte(event),
	}
	fmt.Println(<-producer.Events()) // where it was stored, or why it was not
}
