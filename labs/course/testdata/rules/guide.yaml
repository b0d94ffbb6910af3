rules:
  definite-errors:
    about: The store applies some writes, and replies that they have not taken effect.
    of: 6-store
    edits:
      - file: main.go
        from: 'set(key, b["value"])'
        to: |-
          if set(key, b["value"]); number(b["value"])%10 == 0 {
            return nil, &Error{Unavailable, "the disk is busy"}
          }
  well-formed:
    about: The counter returns its value as a string.
    of: 4-counter
    edits: [{file: main.go, from: '"value": sum}', to: '"value": time.Duration(sum).String()}'}]
  recovers: {of: 4-counter, wrong: stops-after-restart}
  final-reads:
    about: The store refuses to read its oldest key once it has many keys. Only the final reads request that key.
    of: 6-store
    edits:
      - file: main.go
        from: 'handle("read", func(key string, _ Body) (Body, error) {'
        to: |-
          handle("read", func(key string, _ Body) (Body, error) {
            if key == "1" && len(store) > 14 {
              return nil, &Error{Unavailable, "the key is archived"}
            }
correct:
  slow-archive:
    about: The store needs 5 s to fetch its oldest key once it has many keys, and refuses to read the key until then.
    of: 6-store
    edits:
      - {file: main.go, from: '"sync"', to: "\"sync\"\n\"time\""}
      - file: main.go
        from: 'handle("read", func(key string, _ Body) (Body, error) {'
        to: |-
          var fetched time.Time
          handle("read", func(key string, _ Body) (Body, error) {
            if key == "1" && len(store) > 14 {
              if fetched.IsZero() {
                fetched = time.Now().Add(5 * time.Second)
              }
              if time.Now().Before(fetched) {
                return nil, &Error{Unavailable, "the key is archived"}
              }
            }
