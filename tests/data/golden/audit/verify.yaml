- path: "FOLDER/journal.db"
  journal: "88888888888888888888888888888888"
  what: "verdict"
  seq: null
  text: "intact"
- path: "FOLDER/journal.db"
  journal: "88888888888888888888888888888888"
  what: "entries"
  seq: null
  text: "19"
- path: "FOLDER/journal.db"
  journal: "88888888888888888888888888888888"
  what: "head"
  seq: 19
  text: "88888888888888888888888888888888:19:ffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff"
- path: "FOLDER/journal.db"
  journal: "88888888888888888888888888888888"
  what: "remark"
  seq: null
  text: "SQLite LIBRARY"
