// A server that keeps a set in segments of a fixed size. A crash between the creation of a segment and its sizing leaves
// an empty file. With BUG=true, the next start rejects that file.
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { SLOTS = 64, WIDTH = 16 };

static char values[1 << 20], name[32];
static int length, segments, segment = -1, taken = SLOTS;

static void check(int ok) {
	if (!ok) abort();
}

static char *path(int number) {
	sprintf(name, "/data/%d.seg", number);
	return name;
}

static void load(void) {
	char slots[SLOTS][WIDTH];
	for (int fd; (fd = open(path(segments + 1), O_RDONLY)) >= 0; segments++) {
		int size = read(fd, slots, sizeof slots);
		check(size == sizeof slots || strcmp(getenv("BUG"), "true") != 0);
		for (int i = 0; i < size / WIDTH; i++) length += sprintf(values + length, "%.16s ", slots[i]);
		check(fsync(fd) == 0 && close(fd) == 0);
	}
}

static void add(const char *value) {
	if (taken == SLOTS) {
		close(segment);
		segment = open(path(++segments), O_CREAT | O_WRONLY, 0666);
		check(ftruncate(segment, SLOTS * WIDTH) == 0);
		int dir = open("/data", O_RDONLY);
		check(fsync(dir) == 0 && close(dir) == 0);
		taken = 0;
	}
	check(pwrite(segment, value, strlen(value), WIDTH * taken++) > 0 && fsync(segment) == 0);
	length += sprintf(values + length, "%s ", value);
}

int main(void) {
	load();
	int listener = socket(AF_INET, SOCK_STREAM, 0), on = 1;
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(7000)};
	setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
	check(bind(listener, (struct sockaddr *)&address, sizeof address) == 0 && listen(listener, 64) == 0);
	for (;;) {
		char line[WIDTH] = "";
		int conn = accept(listener, NULL, NULL);
		struct timeval timeout = {.tv_sec = 1};
		setsockopt(conn, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
		int n = read(conn, line, sizeof line - 1);
		if (n > 1) {
			line[n - 1] = 0;
			add(line);
		} else if (n == 1) {
			send(conn, values, length, MSG_NOSIGNAL);
		}
		send(conn, "\n", 1, MSG_NOSIGNAL);
		close(conn);
	}
}
