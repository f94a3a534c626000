# Alert rules for PeerPigeon. Scrape every server; other peers are optional. Test changes with `promtool test rules alerts.test.yml`.
groups:
  - name: peerpigeon
    rules:
      # One series for each problem of a member, however many peers report it. A server that cannot reach the member has only an old report,
      # which is ignored. A peer without a name is named after its instance.
      - record: member:peerpigeon_member_problems:max
        expr: |
          max by (network, member, code) (
            (peerpigeon_member_problems == 1 and ignoring (code) peerpigeon_member_online == 1)
            or peerpigeon_mesh_problems{member!=""} == 1
            or label_replace(peerpigeon_mesh_problems{member=""} == 1, "member", "$1", "instance", "(.*)")
          )

      # A member is online as long as any server or admin reaches it. A temporary one is about to be forgotten.
      - alert: PeerPigeonMemberOffline
        expr: max by (network, member) (peerpigeon_member_online) == 0 unless on (network, member) peerpigeon_member_temporary
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.member }} in {{ $labels.network }} is offline"
          remedy: "See where `pigeon ping {{ $labels.member }}` fails, and check its power and its line. If it is gone for good, remove it."

      # A member without a state directory leaves the table when it stops cleanly, so its series ends at 1 and never becomes 0. The last
      # term keeps an outage of all servers from raising this alert for every member.
      - alert: PeerPigeonMemberVanished
        expr: |
          (
            min by (network, member) (last_over_time(peerpigeon_member_online[1d])) == 1
            unless on (network, member) peerpigeon_member_online
            unless on (network, member) last_over_time(peerpigeon_member_temporary[1d])
          )
          and on (network) peerpigeon_member_online
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.member }} in {{ $labels.network }} has stopped, and has not returned"
          remedy: "Check its last deployment. If it is retired, silence this alert for a day. If it is a replica whose name changes, set IsTemporary."

      - alert: PeerPigeonNoHub
        expr: member:peerpigeon_member_problems:max{code="no_hub"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} in {{ $labels.network }} cannot reach any hub"
          remedy: "Check the hubs with `pigeon hubs`, and run `pigeon doctor` for each."

      - alert: PeerPigeonNoServer
        expr: member:peerpigeon_member_problems:max{code="no_server"}
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.member }} in {{ $labels.network }} cannot reach any server"
          remedy: "Start a server, or see where `pigeon ping SERVER` fails on that member."

      - alert: PeerPigeonDisk
        expr: member:peerpigeon_member_problems:max{code="disk"}
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.member }} in {{ $labels.network }} has a disk or store that is full or fails"
          remedy: "Free disk space, or see `pigeon store usage` on that member."

      - alert: PeerPigeonDamagedState
        expr: member:peerpigeon_member_problems:max{code="damaged_state"}
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.member }} in {{ $labels.network }} has lost data in a damaged file"
          remedy: "Restore what is missing from a backup, and run `pigeon store clear-losses --member NAME` at an admin, or without the option on that member."

      - alert: PeerPigeonMessages
        expr: member:peerpigeon_member_problems:max{code="messages"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} in {{ $labels.network }} has durable messages that failed, are blocked or fill their quota"
          remedy: "See `pigeon queue list --member {{ $labels.member }}`, and retry or cancel the messages."

      - alert: PeerPigeonMemory
        expr: member:peerpigeon_member_problems:max{code="memory"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} in {{ $labels.network }} is short of memory, and may refuse new data"
          remedy: "See `pigeon status --member {{ $labels.member }}`, and give that process more memory."

      - alert: PeerPigeonWrongClock
        expr: member:peerpigeon_member_problems:max{code="wrong_clock"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} in {{ $labels.network }} has a wrong clock"
          remedy: "Set the clock of that machine, and turn on its synchronization."

      - alert: PeerPigeonClone
        expr: member:peerpigeon_member_problems:max{code="clone"}
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.member }} in {{ $labels.network }} reports two machines with copies of one state directory"
          remedy: "Find the clone with `pigeon members`, and give one machine an empty directory and an invitation of its own."

      - alert: PeerPigeonRoster
        expr: member:peerpigeon_member_problems:max{code="roster"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} in {{ $labels.network }} has a problem with the roster"
          remedy: "See `pigeon status --member {{ $labels.member }}`, and `pigeon members` and `pigeon repair` at an admin."

      - alert: PeerPigeonOutdatedKey
        expr: member:peerpigeon_member_problems:max{code="outdated_key"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} in {{ $labels.network }} has missed a rotation of the network key"
          remedy: "Give that member the current key file, and restart it."

      - alert: PeerPigeonOutdatedVersion
        expr: member:peerpigeon_member_problems:max{code="outdated_version"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} in {{ $labels.network }} refuses a peer or hub of an earlier version"
          remedy: "Upgrade the peer or hub that `pigeon status --member {{ $labels.member }}` names."

      - alert: PeerPigeonUnknownProblem
        expr: member:peerpigeon_member_problems:max{code="(other)"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.member }} in {{ $labels.network }} reports a problem that its servers do not know"
          remedy: "See `pigeon status --member {{ $labels.member }}`, and update the servers."
