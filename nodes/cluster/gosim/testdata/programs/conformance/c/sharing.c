// Files that several processes use.
#include "conformance.h"
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <termios.h>

static int new_file(const char *name) { return MUST(open(name, O_RDWR | O_CREAT | O_TRUNC, 0644)); }

static int lock_byte(int fd, int command, short type, off_t at) {
	return fcntl(fd, command, &(struct flock){.l_type = type, .l_start = at, .l_len = 1});
}

static pid_t holder_of(int fd, off_t at) {
	struct flock l = {.l_type = F_WRLCK, .l_start = at, .l_len = 1};
	MUST(fcntl(fd, F_GETLK, &l));
	return l.l_type == F_UNLCK ? 0 : l.l_pid;
}

static void locks_across_fork(void) {
	int fd = new_file("locked"), other = new_file("locked");
	MUST(lock_byte(fd, F_SETLK, F_WRLCK, 0));
	MUST(flock(fd, LOCK_EX));
	await(CHILD(
		SHOW(lock_byte(fd, F_SETLK, F_WRLCK, 0));
		SHOW(holder_of(fd, 0) == getppid());
		SHOW(lock_byte(fd, F_SETLK, F_WRLCK, 1));
		SHOW(flock(fd, LOCK_EX | LOCK_NB));
		SHOW(flock(other, LOCK_EX | LOCK_NB))), 0);
	SHOW(holder_of(fd, 1)); // the exit has released only the child's lock
	await(CHILD(SHOW(holder_of(fd, 0) == getppid())), 0);

	pid_t child = CHILD(pause());
	MUST(close(fd));
	SHOW(flock(other, LOCK_EX | LOCK_NB));
	MUST(kill(child, SIGKILL));
	await(child, 0);
	SHOW(flock(other, LOCK_EX | LOCK_NB));
}

// Exactly one of two processes that wait for each other's locks gets EDEADLK.
static void deadlock(void) {
	int fd = new_file("deadlocked");
	struct gate locked = new_gate();
	MUST(lock_byte(fd, F_SETLK, F_WRLCK, 0));
	pid_t child = CHILD(
		MUST(lock_byte(fd, F_SETLK, F_WRLCK, 1));
		open_gate(locked);
		_exit(lock_byte(fd, F_SETLKW, F_WRLCK, 0) == -1 ? errno : 0));
	pass_gate(locked);
	int own = lock_byte(fd, F_SETLKW, F_WRLCK, 1) == -1 ? errno : 0;
	MUST(close(fd));
	SHOW(own + WEXITSTATUS(await(child, 0)));
}

static char *map_page(int fd) { return (char *)MUST(mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0)); }

static void mappings_of_two_processes(void) {
	int fd = new_file("mapped");
	MUST(ftruncate(fd, 3));
	char *own = map_page(fd), read_back[3];
	own[0] = 1;
	await(CHILD(
		MUST(munmap(own, 4096));
		char *second = map_page(MUST(open("mapped", O_RDWR)));
		second[1] = second[0] + 1;
		MUST(pwrite(fd, "\3", 1, 2))), 0);
	SHOW(own[0] * 100 + own[1] * 10 + own[2]);
	MUST(pread(fd, read_back, 3, 0));
	SHOW(memcmp(own, read_back, 3));
	char *read_only = (char *)MUST(mmap(NULL, 4096, PROT_READ, MAP_SHARED, MUST(open("mapped", O_RDONLY)), 0));
	SHOW(mprotect(read_only, 4096, PROT_READ | PROT_WRITE));
}

static void copying_ranges(void) {
	int from = new_file("from"), to = new_file("to");
	off_t at = 2;
	MUST(write(from, "abcdef", 6));
	SHOW(copy_file_range(from, NULL, to, NULL, 10, 0));
	SHOW(copy_file_range(from, &at, to, NULL, 10, 0));
	SHOW(at * 100 + lseek(from, 0, SEEK_CUR) * 10 + lseek(to, 0, SEEK_CUR));
	char text[8] = "";
	MUST(pread(to, text, 7, 0));
	SHOW(strcmp(text, "cdef"));
	SHOW(copy_file_range(from, &(off_t){0}, from, &(off_t){1}, 3, 0));
	SHOW(copy_file_range(from, NULL, MUST(open("to", O_WRONLY | O_APPEND)), NULL, 1, 0));
	SHOW(copy_file_range(from, NULL, new_gate().out, NULL, 1, 0));
}

static void interrupted_open_of_a_named_pipe(void) {
	MUST(mkfifo("fifo", 0600));
	handle(SIGALRM, record, 0);
	tick(1000);
	SHOW(open("fifo", O_RDONLY));
	tick(0);
	SHOW(open("fifo", O_WRONLY | O_NONBLOCK)); // the reader has gone
}

static void directory_and_umask_of_a_child(void) {
	MUST(mkdir("inner", 0755));
	umask(027);
	struct gate moved = new_gate();
	pid_t child = CHILD(SHOW(umask(0)); MUST(chdir("inner")); open_gate(moved); pause());
	pass_gate(moved);
	SHOW(umask(0));
	char name[40];
	struct stat inner, seen;
	sprintf(name, "/proc/%d/cwd", child);
	MUST(stat("inner", &inner));
	MUST(stat(name, &seen));
	SHOW(inner.st_ino == seen.st_ino);
	MUST(kill(child, SIGKILL));
	await(child, 0);
	SHOW(stat(name, &seen));
}

static void controlling_terminal(void) {
	int master = MUST(posix_openpt(O_RDWR | O_NOCTTY));
	MUST(unlockpt(master));
	SHOW(open("/dev/tty", O_RDWR));
	struct gate ready = new_gate();
	pid_t child = CHILD(
		const char *name = ptsname(master);
		MUST(close(master));
		MUST(setsid());
		block(SIGINT);
		block(SIGHUP);
		MUST(open(name, O_RDWR));
		SHOW(tcgetpgrp(MUST(open("/dev/tty", O_RDWR))) == getpid());
		open_gate(ready);
		SHOW(take(SIGINT).si_signo);
		open_gate(ready);
		SHOW(take(SIGHUP).si_signo));
	pass_gate(ready);
	SHOW(tcgetpgrp(master) == child);
	SHOW(tcflush(master, 99));
	MUST(write(master, "\3", 1));
	pass_gate(ready);
	MUST(close(master));
	SHOW(await(child, 0));
}

const struct test_case sharing_cases[] = {
	CASE(locks_across_fork), CASE(deadlock), CASE(mappings_of_two_processes), CASE(copying_ranges),
	CASE(interrupted_open_of_a_named_pipe), CASE(directory_and_umask_of_a_child), CASE(controlling_terminal), {},
};
