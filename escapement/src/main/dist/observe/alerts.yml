# The leading relay or, without Kafka, ingest publishes what "escapement status" finds as escapement_problems.
# Each problem has a section in docs/reference/problems.md. To treat one differently, exclude it here and give
# it a rule of its own.
groups:
  - name: escapement
    rules:
      - alert: EscapementActNow
        expr: sum by (problem) (escapement_problems{severity="ACT"}) > 0
        for: 1m
        labels:
          severity: page
        annotations: &annotations
          summary: "{{ $labels.problem }}: run `escapement status` for the fix"
          runbook: "docs/reference/problems.md#{{ $labels.problem | toLower }}"

      # If no process publishes the other problems, no other alert would tell. Without Kafka, this
      # means that no ingest works.
      - alert: EscapementNoRelay
        expr: absent(escapement_budget_used_ratio)
        for: 1m
        labels:
          severity: page
          problem: NO_RELAY
        annotations:
          summary: "NO_RELAY: run `escapement status` for the fix"
          runbook: "docs/reference/problems.md#no_relay"

      - alert: EscapementLook
        expr: sum by (problem) (escapement_problems{severity="LOOK", problem!~"PAUSED|PARKED"}) > 0
        for: 10m
        labels:
          severity: ticket
        annotations: *annotations

      # Ordinary for a while.
      - alert: EscapementForgotten
        expr: sum by (problem) (escapement_problems{problem=~"PAUSED|PARKED"}) > 0
        for: 1h
        labels:
          severity: ticket
        annotations: *annotations
