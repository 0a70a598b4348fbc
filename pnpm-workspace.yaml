packages:
  - packages/*
  - apps/*
  - tests/*
  - bench
allowBuilds:
  better-sqlite3: true
  koffi: false
  node: true
  pnpm: true
  protobufjs: false
pmOnFail: ignore
