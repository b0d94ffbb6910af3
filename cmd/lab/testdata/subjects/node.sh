#!/bin/sh
# A node for the workload unique-ids. It forgets its counter in a restart. Each reply starts a child process.
count=0
while read -r line; do
	client=${line#*'"src":"'} number=${line#*'"msg_id":'}
	case $line in
	*'"init"'*) name=${line#*'"node_id":"'} body='"type":"init_ok"' && name=${name%%'"'*} ;;
	*) count=$(echo $((count + 1))) body="\"type\":\"generate_ok\",\"id\":\"$name-$count\"" ;;
	esac
	echo "{\"src\":\"$name\",\"dest\":\"${client%%'"'*}\",\"body\":{$body,\"in_reply_to\":${number%%[!0-9]*}}}"
done
