x-node: &node
  image: zookeeper-standin
  environment: {CLASSPATH: /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar}
  command:
    - sh
    - -c
    - |
      [ -s /data/myid ] || { hostname | tr -d zk >/data/myid; sync; }
      exec java -Xmx128m -XX:TieredStopAtLevel=1 org.apache.zookeeper.server.quorum.QuorumPeerMain /zoo.cfg

services:
  zk1: {<<: *node, hostname: zk1, volumes: ["zk1:/data", "./zoo.cfg:/zoo.cfg:ro"]}
  zk2: {<<: *node, hostname: zk2, volumes: ["zk2:/data", "./zoo.cfg:/zoo.cfg:ro"]}
  zk3: {<<: *node, hostname: zk3, volumes: ["zk3:/data", "./zoo.cfg:/zoo.cfg:ro"]}

volumes: {zk1: {}, zk2: {}, zk3: {}}

x-lab:
  workload: lin-kv
  client: client.py
  rate: 20
  set: {reads: quorum} # or local: a server answers from its own state
