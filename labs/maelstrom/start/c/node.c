// An echo node to start from, in C with only the standard library. It answers init and echo. Each line of standard
// input and output is one message. Standard error is the node's log.
//
// To run it in the simulator, which is deterministic and can inject power loss:
//
//	clang --target=wasm32-wasi -O2 -o node.wasm node.c
//	lab run echo --bin node.wasm
//
// To run it as a process:
//
//	cc -O2 -o node node.c
//	lab run echo --bin ./node
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// field returns a pointer to the value after the first `"name":` in text, at any depth, or NULL if there is none. It is
// not a JSON parser: a string value that equals name also matches.
static char *field(char *text, const char *name) {
	size_t n = strlen(name);
	for (char *at = text; (at = strstr(at, name)); at += n)
		if (at > text && at[-1] == '"' && at[n] == '"') {
			at += n + 1;
			at += strspn(at, " :");
			return at;
		}
	return NULL;
}

// length returns the length in bytes of the JSON value that starts at value.
static int length(const char *value) {
	int depth = 0, quoted = 0, i = 0;
	for (; value[i]; i++) {
		if (quoted) {
			if (value[i] == '\\')
				i++;
			else if (value[i] == '"')
				quoted = 0;
		} else if (value[i] == '"')
			quoted = 1;
		else if (strchr("[{", value[i]))
			depth++;
		else if (strchr("]},", value[i]) && (value[i] != ',' || depth == 0) && depth-- == 0)
			break;
	}
	return i;
}

static char *id; // of this node, with its quotes

// reply answers the message to. fields is the JSON text of the reply's fields, except "in_reply_to".
static void reply(char *to, const char *fields) {
	char *src = field(to, "src"), *number = field(to, "msg_id");
	printf("{\"src\":%s,\"dest\":%.*s,\"body\":{%s,\"in_reply_to\":%.*s}}\n", id, length(src), src, fields, length(number), number);
	fflush(stdout);
}

int main(void) {
	char *line = NULL;
	size_t room = 0;
	while (getline(&line, &room, stdin) > 0) {
		char *type = field(line, "type"), *value;
		if (!type)
			continue;
		if (!strncmp(type, "\"init\"", 6)) {
			value = field(line, "node_id");
			id = strndup(value, length(value));
			reply(line, "\"type\":\"init_ok\"");
		} else if (!strncmp(type, "\"echo\"", 6) && (value = strstr(line, "\"echo\":"))) {
			value += strlen("\"echo\":");
			int n = length(value);
			char *fields = malloc(n + 32);
			sprintf(fields, "\"type\":\"echo_ok\",\"echo\":%.*s", n, value);
			reply(line, fields);
			free(fields);
		} else
			reply(line, "\"type\":\"error\",\"code\":10,\"text\":\"this node does not know that\"");
	}
}
