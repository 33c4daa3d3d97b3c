asyncapi: 3.0.0
info:
  title: Escapement
  version: 0.5.0
  description: >-
    The topics that applications use. Their names begin with the setting topics.prefix, here escapement. Read with isolation.level=read_committed.
    By default, Escapement compresses its records with gzip.
defaultContentType: application/json

channels:
  requests:
    address: escapement.requests
    description: Requests of all tenants. A tenant may have a topic of its own, escapement.requests.<tenant>.
    messages:
      request: {$ref: '#/components/messages/request'}
      binaryRequest: {$ref: '#/components/messages/binaryRequest'}
  later:
    address: escapement.later
    description: Records that are published to another topic when they are due.
    messages:
      laterRecord: {$ref: '#/components/messages/laterRecord'}
  delayed:
    address: escapement.delayed
    description: The same, but a record's key identifies it.
    messages:
      delayedRecord: {$ref: '#/components/messages/delayedRecord'}
  receipts:
    address: escapement.receipts
    description: One record for each record of the topics of requests, delayed records and commands.
    messages:
      receipt: {$ref: '#/components/messages/receipt'}
      commandReceipt: {$ref: '#/components/messages/commandReceipt'}
  outcomes:
    address: escapement.outcomes
    messages:
      outcome: {$ref: '#/components/messages/outcome'}
  pressure:
    address: escapement.pressure
    description: Compacted. The last record for a key counts.
    messages:
      pressure: {$ref: '#/components/messages/pressure'}
  rates:
    address: escapement.rates
    description: Compacted. The last record for a key counts.
    messages:
      rates: {$ref: '#/components/messages/rates'}
  deadLetters:
    address: escapement.dead-letters
    description: Invalid requests and commands.
    messages:
      deadLetter: {$ref: '#/components/messages/deadLetter'}
  commands:
    address: escapement.commands
    description: For operators only.
    messages:
      command: {$ref: '#/components/messages/command'}

operations:
  receiveRequests: {action: receive, channel: {$ref: '#/channels/requests'}}
  receiveLaterRecords: {action: receive, channel: {$ref: '#/channels/later'}}
  receiveDelayedRecords: {action: receive, channel: {$ref: '#/channels/delayed'}}
  receiveCommands: {action: receive, channel: {$ref: '#/channels/commands'}}
  sendReceipts: {action: send, channel: {$ref: '#/channels/receipts'}}
  sendOutcomes: {action: send, channel: {$ref: '#/channels/outcomes'}}
  sendPressure: {action: send, channel: {$ref: '#/channels/pressure'}}
  sendRates: {action: send, channel: {$ref: '#/channels/rates'}}
  sendDeadLetters: {action: send, channel: {$ref: '#/channels/deadLetters'}}

components:
  messages:
    request:
      title: Request in structured mode
      contentType: application/cloudevents+json
      payload: {$ref: request.schema.json}
    binaryRequest:
      title: Request in binary mode
      description: The attributes are headers, and the value is the data.
      headers:
        type: object
        required: [ce_specversion, ce_source, ce_id, ce_type]
        properties:
          content-type: {type: string, description: The type of the value.}
          ce_specversion: {$ref: 'request.schema.json#/properties/specversion'}
          ce_source: {$ref: 'request.schema.json#/properties/source'}
          ce_id: {$ref: 'request.schema.json#/properties/id'}
          ce_type: {$ref: 'request.schema.json#/properties/type'}
          ce_tenant: {$ref: 'request.schema.json#/properties/tenant'}
          ce_subject: {$ref: 'request.schema.json#/properties/subject'}
          ce_time: {$ref: 'request.schema.json#/properties/time'}
          ce_dueat: {$ref: 'request.schema.json#/properties/dueat'}
          ce_delayms: {$ref: 'request.schema.json#/properties/delayms'}
          ce_expiresat: {$ref: 'request.schema.json#/properties/expiresat'}
          ce_ttlms: {$ref: 'request.schema.json#/properties/ttlms'}
          ce_maxattempts: {$ref: 'request.schema.json#/properties/maxattempts'}
      payload: {$ref: 'request.schema.json#/properties/data'}
    command:
      title: Command in structured mode
      contentType: application/cloudevents+json
      payload: {$ref: command.schema.json}
    receipt:
      title: Receipt of a request
      headers:
        allOf:
          - $ref: '#/components/schemas/eventHeaders'
          - properties: {ce_type: {pattern: '^io\.escapement\.receipt\.[a-z_]+$'}}
      payload: {$ref: receipt.schema.json}
      bindings: {$ref: '#/components/messageBindings/identity'}
    commandReceipt:
      title: Receipt of a command
      headers:
        allOf:
          - $ref: '#/components/schemas/eventHeaders'
          - properties: {ce_type: {pattern: '^io\.escapement\.receipt\.command\.[a-z]+$'}}
      payload: {$ref: command-receipt.schema.json}
      bindings: {$ref: '#/components/messageBindings/identity'}
    outcome:
      title: Outcome
      headers:
        allOf:
          - $ref: '#/components/schemas/eventHeaders'
          - properties: {ce_type: {pattern: '^io\.escapement\.task\.[a-z]+$'}}
      payload: {$ref: outcome.schema.json}
      bindings: {$ref: '#/components/messageBindings/identity'}
    pressure:
      title: Pressure
      payload: {$ref: pressure.schema.json}
      bindings:
        kafka:
          key: {type: string, description: The tenant; empty for the whole ledger.}
    rates:
      title: Rates
      payload: {$ref: rates.schema.json}
      bindings:
        kafka:
          key: {type: string, description: 'The minute, the word tenant or kind, and its name, with spaces between them.'}
    laterRecord:
      title: Record to publish later
      description: The key, the value and all other headers are published unchanged.
      contentType: application/octet-stream
      headers:
        type: object
        required: [escapement-topic]
        properties:
          escapement-topic: {type: string, description: The target topic.}
          escapement-due: {type: string, description: When to publish it. Give this or the delay.}
          escapement-delay-ms: {type: string, description: Milliseconds after the record's timestamp.}
          escapement-id: {type: string, description: A later record with this id and target topic replaces it.}
          escapement-cancel: {enum: ['true', 'false'], description: Whether to cancel the record with the id.}
          escapement-partition: {type: string, pattern: '^[0-9]+$', description: The target partition.}
          escapement-tenant: {type: string, default: default, description: Whose budget it uses.}
          escapement-channel: {type: string, default: kafka, description: The Kafka channel.}
    delayedRecord:
      title: Delayed record
      description: The value and all other headers are published unchanged. A later record with the same key replaces this one, and a null value cancels it.
      contentType: application/octet-stream
      headers:
        type: object
        properties:
          escapement-topic: {type: string, description: The target topic. Required unless the value is null.}
          escapement-due: {type: string, format: date-time, description: When to publish it. Give this or the delay.}
          escapement-delay-ms: {type: string, pattern: '^[0-9]+$', description: Milliseconds after the record's timestamp.}
          escapement-key: {type: string, description: 'The target key, which may be any bytes.'}
          escapement-partition: {type: string, pattern: '^[0-9]+$', description: The target partition.}
          escapement-tombstone: {enum: ['true', 'false'], description: Whether to publish a null value.}
          escapement-tenant: {type: string, default: default, description: Whose budget it uses.}
          escapement-channel: {type: string, default: kafka, description: The Kafka channel.}
    deadLetter:
      title: Dead letter
      description: The key, the headers and the value of the invalid record, which may be anything. These headers follow its own.
      contentType: application/octet-stream
      headers:
        type: object
        required: [escapement_reason, escapement_topic, escapement_partition, escapement_offset]
        properties:
          escapement_reason: {type: string, description: The same as in the receipt.}
          escapement_topic: {type: string, description: The topic of the invalid record.}
          escapement_partition: {type: string, pattern: '^[0-9]+$', description: Its partition.}
          escapement_offset: {type: string, pattern: '^[0-9]+$', description: Its offset.}
          escapement_original: {type: string, description: 'Only of a delayed record: its id in receipts.'}
          escapement_withheld: {const: 'true', description: The value was too large and is left out.}
          escapement_repeated: {const: 'true', description: The dead letter may have been sent before.}

  schemas:
    eventHeaders:
      type: object
      required: [ce_specversion, ce_id, ce_source, ce_type, ce_time, content-type]
      properties:
        ce_specversion: {const: '1.0'}
        ce_id: {type: string, description: 'Opaque. The same if the event is sent again, and never that of another event.'}
        ce_source: {type: string, description: The ledger. Its id follows /escapement/.}
        ce_type: {type: string, description: What the event reports.}
        ce_time: {type: string, format: date-time, description: When the ledger wrote the event.}
        ce_repeated: {const: 'true', description: The event may have been sent before.}
        content-type: {const: application/json}
        ce_traceparent: {type: string, description: The trace of the request. Outcomes only.}
        traceparent: {type: string, description: The same.}
      additionalProperties: false

  messageBindings:
    identity:
      kafka:
        key: {type: string, description: 'source|id of the request or command; escapement:tenant/subject|id for kinds that are routed by preference; topic-partition-offset if source or id is unreadable.'}
