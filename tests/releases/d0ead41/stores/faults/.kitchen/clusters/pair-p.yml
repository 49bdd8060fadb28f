---
run: e10ab1fc-ae9f-4114-8ecd-c7d62ea1231b
gossiped: true
broken:
- id: 1
  step: reset a | b (port 80)
  what:
    command:
      undo: "echo 'this needs a newer version of the kitchen' >&2; exit 1 # {\"word\":\"reset\",\"tag\":\"\",\"keys\":{\"narrows\":{\"packets\":{\"fault\":\"reset\"}},\"extent\":{\"peers\":\"other_groups\",\"ports\":[80],\"sides\":[]}}}"
      seconds: 60.0
      site: member
  groups:
  - - a-p
  - - b-p
  since: "2027-01-01T07:50:44.965035711Z"
- id: 2
  step: partition a > b (port 81)
  what:
    command:
      undo: "echo 'this needs a newer version of the kitchen' >&2; exit 1 # {\"word\":\"partition\",\"tag\":\"\",\"keys\":{\"narrows\":{\"packets\":{\"fault\":{\"one_way\":100.0}}},\"extent\":{\"peers\":\"first_group\",\"ports\":[81],\"sides\":[]}}}"
      seconds: 60.0
      site: member
  groups:
  - - a-p
  - - b-p
  since: "2027-01-01T07:50:45.308366916Z"
- id: 3
  step: drop a | b (port [82, 83])
  what:
    command:
      undo: "echo 'this needs a newer version of the kitchen' >&2; exit 1 # {\"word\":\"drop\",\"tag\":\"\",\"keys\":{\"narrows\":{\"packets\":{\"fault\":{\"between\":5.0}}},\"extent\":{\"peers\":\"other_groups\",\"ports\":[82,83],\"sides\":[]}}}"
      seconds: 60.0
      site: member
  groups:
  - - a-p
  - - b-p
  since: "2027-01-01T07:50:45.626610286Z"
- id: 4
  step: delay a > b
  what:
    command:
      undo: "echo 'this needs a newer version of the kitchen' >&2; exit 1 # {\"word\":\"delay\",\"tag\":\"\",\"keys\":{\"narrows\":{\"delay\":{\"by\":10000,\"jitter\":2000}},\"extent\":{\"peers\":\"first_group\",\"ports\":[],\"sides\":[]}}}"
      seconds: 60.0
      site: member
  groups:
  - - a-p
  - - b-p
  since: "2027-01-01T07:50:46.068447369Z"
- id: 5
  step: limit a > b
  what:
    command:
      undo: "echo 'this needs a newer version of the kitchen' >&2; exit 1 # {\"word\":\"limit\",\"tag\":\"\",\"keys\":{\"narrows\":{\"packets\":{\"fault\":{\"limit\":1000000}}},\"extent\":{\"peers\":\"first_group\",\"ports\":[],\"sides\":[]}}}"
      seconds: 60.0
      site: member
  groups:
  - - a-p
  - - b-p
  since: "2027-01-01T07:50:46.948286624Z"
- id: 6
  step: corrupt a > b
  what:
    command:
      undo: "echo 'this needs a newer version of the kitchen' >&2; exit 1 # {\"word\":\"corrupt\",\"tag\":\"\",\"keys\":{\"narrows\":{\"packets\":{\"fault\":{\"corrupt\":1.0}}},\"extent\":{\"peers\":\"first_group\",\"ports\":[],\"sides\":[]}}}"
      seconds: 60.0
      site: member
  groups:
  - - a-p
  - - b-p
  since: "2027-01-01T07:50:47.508388539Z"
- id: 7
  step: duplicate a > b
  what:
    command:
      undo: "echo 'this needs a newer version of the kitchen' >&2; exit 1 # {\"word\":\"duplicate\",\"tag\":\"\",\"keys\":{\"narrows\":{\"packets\":{\"fault\":{\"duplicate\":2.0}}},\"extent\":{\"peers\":\"first_group\",\"ports\":[],\"sides\":[]}}}"
      seconds: 60.0
      site: member
  groups:
  - - a-p
  - - b-p
  since: "2027-01-01T07:50:48.251609747Z"
- id: 8
  step: reorder a > b
  what:
    command:
      undo: "echo 'this needs a newer version of the kitchen' >&2; exit 1 # {\"word\":\"reorder\",\"tag\":\"\",\"keys\":{\"narrows\":{\"packets\":{\"fault\":{\"reorder\":3.0}}},\"extent\":{\"peers\":\"first_group\",\"ports\":[],\"sides\":[]}}}"
      seconds: 60.0
      site: member
  groups:
  - - a-p
  - - b-p
  since: "2027-01-01T07:50:48.866454603Z"
- id: 9
  step: kill c
  what: "off"
  groups:
  - - c-p
  since: "2027-01-01T07:50:49.370794202Z"
format: 1
steps:
- {"number":1,"title":"converge a b c","passed":true,"inputs":"2eb2de94f76c7d4e"}
