rule_files: [alerts.yml]

tests:
  - name: A shop is offline once both servers have missed it for five minutes, until one reaches it again
    interval: 1m
    input_series:
      - series: 'peerpigeon_member_online{network="chain", instance="a", member="shop-1"}'
        values: 0x30
      - series: 'peerpigeon_member_online{network="chain", instance="b", member="shop-1"}'
        values: 1x9 0x9 1x10
      - series: 'peerpigeon_member_online{network="chain", instance="a", member="replica-7f3a"}'
        values: 0x30
      - series: 'peerpigeon_member_temporary{network="chain", instance="a", member="replica-7f3a"}'
        values: 1x30
    alert_rule_test:
      - eval_time: 9m
        alertname: PeerPigeonMemberOffline
        exp_alerts: []
      - eval_time: 14m
        alertname: PeerPigeonMemberOffline
        exp_alerts: []
      - eval_time: 15m
        alertname: PeerPigeonMemberOffline
        exp_alerts:
          - exp_labels: { network: chain, member: "shop-1", severity: critical }
            exp_annotations:
              summary: "shop-1 in chain is offline"
              remedy: "See where `pigeon ping shop-1` fails, and check its power and its line. If it is gone for good, remove it."
      - eval_time: 20m
        alertname: PeerPigeonMemberOffline
        exp_alerts: []

  - name: A server that is down is reported by the other one
    interval: 1m
    input_series:
      - series: 'peerpigeon_member_online{network="chain", instance="a", member="office-b"}'
        values: 1 0x15
      - series: 'peerpigeon_member_online{network="chain", instance="b", member="office-b"}'
        values: 1 stale
    alert_rule_test:
      - eval_time: 6m
        alertname: PeerPigeonMemberOffline
        exp_alerts:
          - exp_labels: { network: chain, member: "office-b", severity: critical }
            exp_annotations:
              summary: "office-b in chain is offline"
              remedy: "See where `pigeon ping office-b` fails, and check its power and its line. If it is gone for good, remove it."

  - name: A service that stops and does not return has vanished, unlike a restarted, a temporary or a forgotten one
    interval: 1m
    input_series:
      - series: 'peerpigeon_member_online{network="chain", instance="a", member="office"}'
        values: 1x40
      - series: 'peerpigeon_member_online{network="chain", instance="a", member="billing"}'
        values: 1x4 stale _x23 1x10
      - series: 'peerpigeon_member_online{network="chain", instance="a", member="restarted"}'
        values: 1x4 stale _ 1x33
      - series: 'peerpigeon_member_online{network="chain", instance="a", member="replica-7f3a"}'
        values: 1x4 stale
      - series: 'peerpigeon_member_temporary{network="chain", instance="a", member="replica-7f3a"}'
        values: 1x4 stale
      - series: 'peerpigeon_member_online{network="chain", instance="a", member="forgotten"}'
        values: 1 0x3 stale
      - series: 'peerpigeon_member_online{network="unscraped", instance="b", member="billing"}'
        values: 1x4 stale
    alert_rule_test:
      - eval_time: 9m
        alertname: PeerPigeonMemberVanished
        exp_alerts: []
      - eval_time: 10m
        alertname: PeerPigeonMemberVanished
        exp_alerts:
          - exp_labels: { network: chain, member: "billing", severity: critical }
            exp_annotations:
              summary: "billing in chain has stopped, and has not returned"
              remedy: "Check its last deployment. If it is retired, silence this alert for a day. If it is a replica whose name changes, set IsTemporary."
      - eval_time: 30m
        alertname: PeerPigeonMemberVanished
        exp_alerts: []

  - name: A problem that the shop and both servers report is one alert
    interval: 1m
    input_series:
      - series: 'peerpigeon_member_online{network="chain", instance="a", member="shop-1"}'
        values: 1x15
      - series: 'peerpigeon_member_online{network="chain", instance="b", member="shop-1"}'
        values: 1x15
      - series: 'peerpigeon_member_problems{network="chain", instance="a", member="shop-1", code="disk"}'
        values: 1x15
      - series: 'peerpigeon_member_problems{network="chain", instance="b", member="shop-1", code="disk"}'
        values: 1x15
      - series: 'peerpigeon_mesh_problems{network="chain", instance="shop", member="shop-1", code="disk"}'
        values: 1x15
    alert_rule_test:
      - eval_time: 1m
        alertname: PeerPigeonDisk
        exp_alerts: []
      - eval_time: 2m
        alertname: PeerPigeonDisk
        exp_alerts:
          - exp_labels: { network: chain, member: "shop-1", code: "disk", severity: critical }
            exp_annotations:
              summary: "shop-1 in chain has a disk or store that is full or fails"
              remedy: "Free disk space, or see `pigeon store usage` on that member."

  - name: The old report of a server that misses the shop is ignored, and so are zeros
    interval: 1m
    input_series:
      - series: 'peerpigeon_member_online{network="chain", instance="a", member="shop-1"}'
        values: 0x15
      - series: 'peerpigeon_member_online{network="chain", instance="b", member="shop-1"}'
        values: 1x15
      - series: 'peerpigeon_member_problems{network="chain", instance="a", member="shop-1", code="disk"}'
        values: 1x15
      - series: 'peerpigeon_member_problems{network="chain", instance="b", member="shop-1", code="disk"}'
        values: 0x15
      - series: 'peerpigeon_mesh_problems{network="chain", instance="shop", member="shop-1", code="disk"}'
        values: 0x15
    alert_rule_test:
      - eval_time: 15m
        alertname: PeerPigeonDisk
        exp_alerts: []

  - name: A peer without a name is named after its instance
    interval: 1m
    input_series:
      - series: 'peerpigeon_mesh_problems{network="chain", instance="till:8080", code="no_server"}'
        values: 1x15
    alert_rule_test:
      - eval_time: 2m
        alertname: PeerPigeonNoServer
        exp_alerts:
          - exp_labels: { network: chain, member: "till:8080", code: "no_server", severity: critical }
            exp_annotations:
              summary: "till:8080 in chain cannot reach any server"
              remedy: "Start a server, or see where `pigeon ping SERVER` fails on that member."

  - name: Each other kind of problem has its alert
    interval: 1m
    input_series:
      - series: 'peerpigeon_member_online{network="chain", instance="a", member="shop-1"}'
        values: 1x15
      - series: 'peerpigeon_member_problems{network="chain", instance="a", member="shop-1", code="no_hub"}'
        values: 1x15
      - series: 'peerpigeon_member_problems{network="chain", instance="a", member="shop-1", code="damaged_state"}'
        values: 1x15
      - series: 'peerpigeon_member_problems{network="chain", instance="a", member="shop-1", code="messages"}'
        values: 1x15
      - series: 'peerpigeon_member_problems{network="chain", instance="a", member="shop-1", code="wrong_clock"}'
        values: 1x15
      - series: 'peerpigeon_member_problems{network="chain", instance="a", member="shop-1", code="memory"}'
        values: 1x15
      - series: 'peerpigeon_member_problems{network="chain", instance="a", member="shop-1", code="clone"}'
        values: 1x15
      - series: 'peerpigeon_member_problems{network="chain", instance="a", member="shop-1", code="roster"}'
        values: 1x15
      - series: 'peerpigeon_member_problems{network="chain", instance="a", member="shop-1", code="(other)"}'
        values: 1x15
    alert_rule_test:
      - eval_time: 5m
        alertname: PeerPigeonNoHub
        exp_alerts:
          - exp_labels: { network: chain, member: "shop-1", code: "no_hub", severity: warning }
            exp_annotations:
              summary: "shop-1 in chain cannot reach any hub"
              remedy: "Check the hubs with `pigeon hubs`, and run `pigeon doctor` for each."
      - eval_time: 0m
        alertname: PeerPigeonDamagedState
        exp_alerts:
          - exp_labels: { network: chain, member: "shop-1", code: "damaged_state", severity: critical }
            exp_annotations:
              summary: "shop-1 in chain has lost data in a damaged file"
              remedy: "Restore what is missing from a backup, and run `pigeon store clear-losses --member NAME` at an admin, or without the option on that member."
      - eval_time: 10m
        alertname: PeerPigeonMessages
        exp_alerts:
          - exp_labels: { network: chain, member: "shop-1", code: "messages", severity: warning }
            exp_annotations:
              summary: "shop-1 in chain has durable messages that failed, are blocked or fill their quota"
              remedy: "See `pigeon queue list --member shop-1`, and retry or cancel the messages."
      - eval_time: 5m
        alertname: PeerPigeonMemory
        exp_alerts:
          - exp_labels: { network: chain, member: "shop-1", code: "memory", severity: warning }
            exp_annotations:
              summary: "shop-1 in chain is short of memory, and may refuse new data"
              remedy: "See `pigeon status --member shop-1`, and give that process more memory."
      - eval_time: 10m
        alertname: PeerPigeonWrongClock
        exp_alerts:
          - exp_labels: { network: chain, member: "shop-1", code: "wrong_clock", severity: warning }
            exp_annotations:
              summary: "shop-1 in chain has a wrong clock"
              remedy: "Set the clock of that machine, and turn on its synchronization."
      - eval_time: 2m
        alertname: PeerPigeonClone
        exp_alerts:
          - exp_labels: { network: chain, member: "shop-1", code: "clone", severity: critical }
            exp_annotations:
              summary: "shop-1 in chain reports two machines with copies of one state directory"
              remedy: "Find the clone with `pigeon members`, and give one machine an empty directory and an invitation of its own."
      - eval_time: 5m
        alertname: PeerPigeonRoster
        exp_alerts:
          - exp_labels: { network: chain, member: "shop-1", code: "roster", severity: warning }
            exp_annotations:
              summary: "shop-1 in chain has a problem with the roster"
              remedy: "See `pigeon status --member shop-1`, and `pigeon members` and `pigeon repair` at an admin."
      - eval_time: 5m
        alertname: PeerPigeonUnknownProblem
        exp_alerts:
          - exp_labels: { network: chain, member: "shop-1", code: "(other)", severity: warning }
            exp_annotations:
              summary: "shop-1 in chain reports a problem that its servers do not know"
              remedy: "See `pigeon status --member shop-1`, and update the servers."
