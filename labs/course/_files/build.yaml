
# How lab builds a submission. It uses the first entry whose file the submission has.
build:
  - {{.When ".go" "go.mod"}}
    run: [lab, build, -o, node.bin, .]
    program: [node.bin]
    modules: [] # Go modules that students need not vendor, each as PATH@VERSION
    warm: [lab, build, context, encoding/json, hash/crc32, log, maps, math/rand, math/rand/v2, path/filepath, runtime/coverage, sort]
{{- if .Ordinary}}
  - {{.When ".py" "main.py"}}
    program: [python3, main.py]
  - when: node.wasm # compiled by the student, from any language
    program: [node.wasm]
  - when: Main.java # the class Main, in no package; libraries are in lib/*.jar
    run:
      - sh
      - -ec
      - |
        rm -rf .classes && mkdir .classes
        for library in lib/*.jar; do [ ! -f "$library" ] || (cd .classes && jar xf "../$library"); done
        rm -f .classes/META-INF/MANIFEST.MF .classes/META-INF/*.SF .classes/module-info.class
        javac -proc:none -encoding UTF-8 -cp .classes -sourcepath . -d .classes *.java
        jar cfe node.jar Main -C .classes .
    tools: [javac, jar]
    program: [java, -XX:+UseSerialGC, -XX:TieredStopAtLevel=1, -XX:-UsePerfData, -jar, node.jar]
  - when: Cargo.toml # one binary; there is no network, so dependencies come from cargo vendor
    run: [sh, -ec, rm -rf .installed && cargo install --quiet --offline --path . --root .installed && cp .installed/bin/* node.bin]
    tools: [cargo]
    program: [node.bin]
  - when: main.rs
    run: [rustc, --edition, "2021", -O, -o, node.bin, main.rs]
    program: [node.bin]
{{- end}}
