# Which files matter to which phase. tests/runner/passes.sh uses these tables.

# A phase's sources are all files but the manual. These are the files that it does not read either.
unread_by() { # unread_by PHASE
  [[ $1 =~ ^(format|lint|lint-all|types|layers|optimised|pods)$ ]] || echo 'tests/bench/*.py'
  case $1 in
    format | lint | lint-all | types | layers) ;;
    build* | release | unit | integration | simulator* | asan | tsan | fuzz) echo conformance mgmt-ui/web/test ;;
    *)
      echo tests/{unit,property,integration,fuzz,sim,lint,layers}
      [[ $1 =~ ^(browser|dashboard)$ ]] || echo mgmt-ui/web/test
      [[ ! $1 =~ ^(peers|streams|mqtt-all|clients|amqp10|stomp-all|sameness|guards|dashboard)$ ]] || echo conformance/nodes
      [ "$1" = pods ] || echo conformance/pods
      ;;
  esac
}

# A phase reads these files all the same.
also_read_by() { # also_read_by PHASE
  case $1 in
    unit | asan | tsan) echo docs/configuration.md conformance/replay/golden ;;
    layers) echo docs/limits.md ;;
    peers) echo tests/bench/rabbitmq4.py ;;
    pods) echo docs '*.md' ;;
  esac
}

# `./dev test feature` runs a further phase when one of its folders has changed. A phase without folders
# runs only in `./dev test all`. That holds for `pods` too, because it has to build the package first.
watched_by() { # watched_by PHASE
  case $1 in
    release) echo cmake CMakeLists.txt CMakePresets.json ;;
    simulator-long) echo broker/{protocols/mqtt/state,replication,queue,topology} tests/sim ;;
    crash-long) echo persistence broker/queue/storage tests/crash ;;
    guards) echo amqp protocols broker/{client,model,protocols} conformance/guards ;;
    clients)
      echo amqp broker/{access/rules,base/transport,client,protocols/amqp091} {protocols,broker/base}/websocket \
        broker/model/{arguments,dead_letter,exchange,message,policy} \
        conformance/{clients,transports,go,node,java,celery,amqp-tools,http-go,http-node}
      ;;
    mqtt-all) echo {,broker/}protocols/mqtt conformance/{mqtt,mosquitto,gmqtt,mosquitto-clients,paho,mqtt-js} ;;
    stomp-all) echo {,broker/}protocols/stomp conformance/{stomp,ruby-stomp,stomp-js,spring} ;;
    amqp10)
      echo {,broker/}protocols/amqp10 broker/model/{amqp10_message,filter} \
        conformance/{amqp10,rabbitmq-go,go-amqp,qpid-proton,rhea,qpid-jms,rabbitmq-java,rabbitmq-python}
      ;;
    streams)
      echo {,broker/}protocols/stream broker/queue/stream \
        conformance/{streams,stream-go,stream-java,rstream,stream-js,stream-nodes}
      ;;
    peers)
      echo broker/{access/login,bridge,model/auth,topology/definitions} mgmt-ui/{rabbitmq/prometheus,features/moving} \
        conformance/{plugins,artemis,logins,rabbitmq,moving,rabbitmqadmin,ansible,prometheus,programs}
      ;;
    healthy) echo broker/{model/stats,queue/dispatch} mgmt-ui/{features/findings,views/stats} conformance/healthy ;;
    sameness) echo broker/queue conformance/sameness ;;
    dashboard)
      echo mgmt-ui/web/{src,test,tools,index.html,package-lock.json,vite.config.ts} \
        mgmt-ui/{base/assets,features,rabbitmq/resources}
      ;;
    nodes)
      echo broker/{cluster,model/trace,protocols/mqtt/state,replication,queue,server,services,shard,topology} mgmt-ui/cli \
        mgmt-ui/{features/{alerts,backup,messages},views/cluster} conformance/{nodes,broker.py,cluster.py}
      ;;
    upgrade)
      echo persistence broker/{base/node_versions.h,cluster,model/message,protocols/mqtt/state,replication} \
        broker/queue/{storage,stream,wire} conformance/nodes/upgrade.py
      ;;
    protocols-tsan) echo broker/{base/shared,cluster,shard,queue/storage} ;;
  esac
}
