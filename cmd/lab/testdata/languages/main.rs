//! A node for the workload unique-ids. An id has the number of the node's start, which is the length of a file.

use std::fs::{File, OpenOptions};
use std::io::{stdin, Result, Write};

fn field<'a>(line: &'a str, name: &str) -> &'a str {
    let rest = line.split_once(&format!("\"{name}\":")).map_or("", |parts| parts.1);
    rest.trim_start_matches('"').split(['"', ',', '}']).next().unwrap_or("")
}

fn main() -> Result<()> {
    let mut starts = OpenOptions::new().create(true).append(true).open("starts")?;
    starts.write_all(b".")?;
    starts.sync_all()?;
    File::open(".")?.sync_all()?;
    let start = starts.metadata()?.len();
    for (count, line) in stdin().lines().enumerate() {
        let line = line?;
        let (node, client) = (field(&line, "dest"), field(&line, "src"));
        let (kind, number) = (field(&line, "type"), field(&line, "msg_id"));
        let id = if kind == "generate" { format!(r#","id":"{node}-{start}-{count}""#) } else { String::new() };
        println!(r#"{{"src":"{node}","dest":"{client}","body":{{"type":"{kind}_ok","in_reply_to":{number}{id}}}}}"#);
    }
    Ok(())
}
