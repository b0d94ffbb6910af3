// These cases use only the loopback interface.
#include "conformance.h"
#include <arpa/inet.h>
#include <linux/rtnetlink.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/un.h>

static struct sockaddr_in address_of(int fd) {
	struct sockaddr_in address;
	MUST(getsockname(fd, (void *)&address, &(socklen_t){sizeof address}));
	return address;
}

static int bound(int type) {
	int fd = MUST(socket(AF_INET, type, 0));
	struct sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
	MUST(bind(fd, (void *)&address, sizeof address));
	if (type == SOCK_STREAM) MUST(listen(fd, 8));
	return fd;
}

static int dial(int server, int type) {
	struct sockaddr_in address = address_of(server);
	int fd = MUST(socket(AF_INET, type, 0));
	MUST(connect(fd, (void *)&address, sizeof address));
	return fd;
}

static void wait_for_input(int fd) { MUST(poll(&(struct pollfd){fd, POLLIN}, 1, -1)); }

static void accept_without_a_descriptor_keeps_the_connection(void) {
	int listener = bound(SOCK_STREAM), client = dial(listener, SOCK_STREAM), spare = MUST(dup(0));
	char data;
	MUST(write(client, "x", 1));
	MUST(setrlimit(RLIMIT_NOFILE, &(struct rlimit){spare + 1, spare + 1}));
	MUST(fcntl(listener, F_SETFL, O_NONBLOCK));
	wait_for_input(listener);
	SHOW(accept(listener, NULL, NULL));
	MUST(close(spare));
	SHOW(read(accept(listener, NULL, NULL), &data, 1));
	SHOW(accept(listener, NULL, NULL)); // no connection is waiting
}

static void short_write_leaves_the_error_to_the_next_call(void) {
	static char data[32 << 20];
	block(SIGPIPE);
	for (int i = 0; i < 4; i++) {
		int pair[2], use_send = i % 2;
		if (i < 2) {
			int listener = bound(SOCK_STREAM);
			pair[0] = dial(listener, SOCK_STREAM);
			pair[1] = MUST(accept(listener, NULL, NULL));
		} else {
			MUST(socketpair(AF_UNIX, SOCK_STREAM, 0, pair));
		}
		pid_t peer = CHILD(wait_for_input(pair[1]));
		MUST(close(pair[1]));
		for (int call = 0; call < 3; call++) {
			long n = use_send ? send(pair[0], data, sizeof data, 0) : write(pair[0], data, sizeof data);
			SHOW(n > 0 ? 1 : n);
			SHOW(is_pending(SIGPIPE) && take(SIGPIPE).si_signo);
		}
		await(peer, 0);
	}
}

static unsigned long inode_of(int fd) {
	struct stat s;
	MUST(fstat(fd, &s));
	return s.st_ino;
}

// show_row shows the row of a socket in a table of /proc/net. The ports differ between runs.
static void show_row(const char *table, int fd) {
	char line[300], local[33], remote[33];
	unsigned port, state, unread, uid, rows = 0;
	unsigned long inode;
	FILE *f = fopen(table, "r");
	while (f && fgets(line, sizeof line, f)) {
		int fields = sscanf(line, "%*d: %32[0-9A-F]:%x %32[0-9A-F]:%*x %x %*x:%x %*x:%*x %*x %u %*d %lu",
		                    local, &port, remote, &state, &unread, &uid, &inode);
		if (fields != 7 || inode != inode_of(fd)) continue;
		dprintf(1, "%s %s %s state %u unread %u\n", table, local, remote, state, unread);
		SHOW(port == ntohs(address_of(fd).sin_port) && uid == geteuid());
		rows++;
	}
	SHOW(rows > 0);
}

static void tables_list_inet_sockets(void) {
	int listener = bound(SOCK_STREAM), client = dial(listener, SOCK_STREAM), receiver = bound(SOCK_DGRAM);
	wait_for_input(listener);
	show_row("/proc/net/tcp", listener);
	show_row("/proc/net/tcp6", listener);
	int server = MUST(accept(listener, NULL, NULL));
	MUST(write(client, "abc", 3));
	wait_for_input(server);
	show_row("/proc/self/net/tcp", server);
	show_row("/proc/net/udp", receiver);
	show_row("/proc/net/udp", dial(receiver, SOCK_DGRAM));

	int mapped = MUST(socket(AF_INET6, SOCK_STREAM, 0));
	struct sockaddr_in6 address = {AF_INET6};
	inet_pton(AF_INET6, "::ffff:127.0.0.1", &address.sin6_addr);
	MUST(bind(mapped, (void *)&address, sizeof address));
	show_row("/proc/net/tcp6", mapped);
	MUST(listen(mapped, 1));
	show_row("/proc/net/tcp6", mapped);

	char name[40], link[40] = "", want[40];
	sprintf(name, "/proc/self/fd/%d", listener);
	sprintf(want, "socket:[%lu]", inode_of(listener));
	MUST(readlink(name, link, sizeof link - 1));
	SHOW(strcmp(link, want) == 0 && inode_of(listener) != inode_of(client));
}

static void show_unix_row(unsigned long inode) {
	char line[300], path[110];
	unsigned flags, type, state;
	unsigned long found;
	FILE *f = fopen("/proc/net/unix", "r");
	while (f && fgets(line, sizeof line, f)) {
		*path = 0;
		int fields = sscanf(line, "%*x: %*x %*x %x %x %x %lu %109s", &flags, &type, &state, &found, path);
		if (fields >= 4 && found == inode) dprintf(1, "flags %x type %x state %x %s\n", flags, type, state, path);
	}
}

static void table_lists_unix_sockets(void) {
	struct sockaddr_un address = {AF_UNIX, "listed"};
	int listener = MUST(socket(AF_UNIX, SOCK_STREAM, 0)), client = MUST(socket(AF_UNIX, SOCK_STREAM, 0));
	unsigned long inode = inode_of(listener);
	MUST(bind(listener, (void *)&address, sizeof address));
	MUST(listen(listener, 1));
	MUST(connect(client, (void *)&address, sizeof address));
	show_unix_row(inode);
	show_unix_row(inode_of(client));
	show_unix_row(inode_of(MUST(accept(listener, NULL, NULL))));
	MUST(close(listener));
	show_unix_row(inode);
}

// ask sends a netlink request with a fixed part and one attribute. It shows the type of the reply, or its error.
static void *ask(int type, const void *fixed, int fixed_size, int attribute, const void *value, int size) {
	static struct nlmsghdr buffer[512];
	int fd = MUST(socket(AF_NETLINK, SOCK_RAW, NETLINK_ROUTE));
	SHOW(setsockopt(fd, SOL_NETLINK, NETLINK_EXT_ACK, &(int){1}, sizeof(int)));
	*buffer = (struct nlmsghdr){NLMSG_LENGTH(fixed_size + (size ? RTA_SPACE(size) : 0)), type, NLM_F_REQUEST, 7};
	struct rtattr *a = mempcpy(NLMSG_DATA(buffer), fixed, fixed_size);
	*a = (struct rtattr){RTA_LENGTH(size), attribute};
	memcpy(RTA_DATA(a), value, size);
	MUST(send(fd, buffer, buffer->nlmsg_len, 0));
	MUST(recv(fd, buffer, sizeof buffer, 0));
	SHOW(buffer->nlmsg_seq);
	SHOW(buffer->nlmsg_type == NLMSG_ERROR ? *(int *)NLMSG_DATA(buffer) : buffer->nlmsg_type);
	return NLMSG_DATA(buffer);
}

static void netlink_finds_one_link_or_route(void) {
	struct ifinfomsg any = {}, first = {.ifi_index = 1}, absent = {.ifi_index = 1 << 30};
	SHOW(((struct ifinfomsg *)ask(RTM_GETLINK, &any, sizeof any, IFLA_IFNAME, "lo", 3))->ifi_index);
	SHOW(((struct ifinfomsg *)ask(RTM_GETLINK, &first, sizeof first, 0, "", 0))->ifi_flags);
	ask(RTM_GETLINK, &any, sizeof any, IFLA_IFNAME, "absent", 7);
	ask(RTM_GETLINK, &absent, sizeof absent, 0, "", 0);
	ask(RTM_GETLINK, &any, sizeof any, 0, "", 0);
	struct rtmsg route = {AF_INET, 32};
	SHOW(((struct rtmsg *)ask(RTM_GETROUTE, &route, sizeof route, RTA_DST, "\x7f\0\0\1", 4))->rtm_type);
}

static long option(int fd, int level, int name) {
	int value = 0;
	return getsockopt(fd, level, name, &value, &(socklen_t){sizeof value}) == -1 ? -1 : value;
}

static void show_text_option(int fd, int level, int name) {
	char text[40] = "";
	socklen_t size = sizeof text;
	SHOW(getsockopt(fd, level, name, text, &size));
	dprintf(1, "%u bytes: %.*s\n", size, size, text);
}

static void common_options(void) {
	static const int switches[][2] = {
		{SOL_SOCKET, SO_DONTROUTE}, {SOL_SOCKET, SO_NO_CHECK}, {SOL_SOCKET, SO_TIMESTAMP}, {SOL_SOCKET, SO_RCVLOWAT},
		{SOL_IP, IP_RECVTTL}, {SOL_IP, IP_RECVOPTS}, {SOL_IP, IP_MINTTL}, {SOL_IPV6, IPV6_RECVHOPLIMIT},
		{SOL_TCP, TCP_THIN_LINEAR_TIMEOUTS}, {SOL_TCP, TCP_SAVE_SYN},
	};
	int fd = MUST(socket(AF_INET6, SOCK_STREAM, 0));
	for (size_t i = 0; i < sizeof switches / sizeof *switches; i++) {
		SHOW(option(fd, switches[i][0], switches[i][1]));
		SHOW(setsockopt(fd, switches[i][0], switches[i][1], &(int){1}, sizeof(int)));
		SHOW(option(fd, switches[i][0], switches[i][1]));
	}
	SHOW(option(fd, SOL_IP, IP_TRANSPARENT));
	SHOW(option(fd, SOL_IP, IP_MTU));
	SHOW(option(dial(bound(SOCK_DGRAM), SOCK_DGRAM), SOL_IP, IP_MTU));
	show_text_option(fd, SOL_IP, IP_OPTIONS);
	SHOW(setsockopt(fd, SOL_TCP, TCP_CONGESTION, "absent", 6));
	SHOW(setsockopt(fd, SOL_TCP, TCP_CONGESTION, "reno", 4));
	show_text_option(fd, SOL_TCP, TCP_CONGESTION);
	show_text_option(fd, SOL_SOCKET, SO_BINDTODEVICE);
	SHOW(setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, "absent", 6));
	SHOW(setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, "lo", 2));
	show_text_option(fd, SOL_SOCKET, SO_BINDTODEVICE);
}

static void datagram_carries_its_time_and_ttl(void) {
	char control[200];
	int receiver = bound(SOCK_DGRAM);
	MUST(setsockopt(receiver, SOL_SOCKET, SO_TIMESTAMP, &(int){1}, sizeof(int)));
	MUST(setsockopt(receiver, SOL_IP, IP_RECVTTL, &(int){1}, sizeof(int)));
	MUST(write(dial(receiver, SOCK_DGRAM), "", 0));
	struct msghdr m = {.msg_control = control, .msg_controllen = sizeof control};
	MUST(recvmsg(receiver, &m, 0));
	for (struct cmsghdr *c = CMSG_FIRSTHDR(&m); c; c = CMSG_NXTHDR(&m, c)) {
		dprintf(1, "level %d type %d length %zu\n", c->cmsg_level, c->cmsg_type, c->cmsg_len);
	}
}

const struct test_case socket_cases[] = {
	CASE(accept_without_a_descriptor_keeps_the_connection), CASE(short_write_leaves_the_error_to_the_next_call),
	CASE(tables_list_inet_sockets), CASE(table_lists_unix_sockets), CASE(netlink_finds_one_link_or_route),
	CASE(common_options), CASE(datagram_carries_its_time_and_ttl), {},
};
