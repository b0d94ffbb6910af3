#include "conformance.h"
#include <spawn.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/stat.h>

static void wait_statuses(void) {
	siginfo_t info;
	SHOW(wait(NULL));
	SHOW(await(CHILD(_exit(256 + 7)), 0));
	SHOW(await(CHILD(raise(SIGTERM)), 0));
	struct gate g = new_gate();
	pid_t child = CHILD(pass_gate(g); _exit(3));
	SHOW(waitpid(child, NULL, WNOHANG));
	SHOW(waitpid(child, NULL, WEXITED));
	SHOW(waitpid(child, NULL, __WCLONE));
	SHOW(waitpid(NO_PROCESS, NULL, 0));
	SHOW(waitid(P_ALL, 0, &info, 0));
	SHOW(waitid(P_PID, 0, &info, WEXITED));
	SHOW(waitid(P_PID, child, &info, WEXITED | WNOHANG));
	SHOW(info.si_pid);
	open_gate(g);
	SHOW(waitid(P_PGID, 0, &info, WEXITED | WNOWAIT));
	SHOW(info.si_pid == child && info.si_uid == getuid());
	SHOW(info.si_code);
	SHOW(info.si_status);
	SHOW(kill(child, SIGKILL)); // a zombie
	SHOW(getpgid(child) == getpgrp());
	SHOW(waitid(P_PID, child, &info, WSTOPPED));
	SHOW(await(0, 0));
	SHOW(kill(child, 0));
}

static void child_signal(void) {
	block(SIGCHLD);
	pid_t child = CHILD(raise(SIGKILL));
	siginfo_t info = take(SIGCHLD);
	SHOW(info.si_pid == child);
	SHOW(info.si_code);
	SHOW(info.si_status);
	await(child, 0);

	signal(SIGCHLD, SIG_IGN);
	CHILD();
	SHOW(wait(NULL));
	SHOW(is_pending(SIGCHLD));
	handle(SIGCHLD, record, SA_NOCLDWAIT);
	CHILD();
	SHOW(wait(NULL));
	SHOW(take(SIGCHLD).si_code);
}

static void orphans(void) {
	struct gate g = new_gate();
	pid_t self = getpid();
	SHOW(prctl(PR_SET_CHILD_SUBREAPER, 1));
	SHOW(await(CHILD(CHILD(pass_gate(g); _exit(getppid() == self ? 5 : 6))), 0));
	open_gate(g);
	SHOW(await(-1, 0));
	siginfo_t info;
	await(CHILD(MUST(waitid(P_PID, CHILD(_exit(8)), &info, WEXITED | WNOWAIT))), 0); // leaves a zombie
	SHOW(await(-1, 0));
	SHOW(prctl(PR_SET_CHILD_SUBREAPER, 0));
	await(CHILD(CHILD(pass_gate(g))), 0);
	SHOW(wait(NULL));
	open_gate(g);
}

static void *fork_dependent_child(void *unused) {
	struct gate ready = new_gate();
	pid_t child = CHILD(MUST(prctl(PR_SET_PDEATHSIG, SIGUSR1)); open_gate(ready); pause());
	pass_gate(ready);
	return (void *)(long)child;
}

static void parent_death_signal(void) {
	MUST(prctl(PR_SET_CHILD_SUBREAPER, 1));
	await(CHILD(fork_dependent_child(NULL)), 0);
	SHOW(await(-1, 0));
	SHOW(await(join(start_thread(fork_dependent_child, NULL)), 0)); // the end of the thread is enough
}

static void inheritance(void) {
	struct rlimit limit = {100, 200};
	int number;
	char name[16];
	MUST(setrlimit(RLIMIT_NOFILE, &limit));
	MUST(prctl(PR_SET_PDEATHSIG, SIGUSR2));
	MUST(prctl(PR_SET_NAME, "parent"));
	MUST(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0));
	MUST(setpriority(PRIO_PROCESS, 0, 19));
	umask(027);
	block(SIGUSR1);
	raise(SIGUSR1);
	alarm(1000);
	int fd = MUST(open("offset", O_CREAT | O_RDWR, 0600));
	await(CHILD({
		MUST(getrlimit(RLIMIT_NOFILE, &limit));
		SHOW(limit.rlim_cur * 1000 + limit.rlim_max);
		SHOW(dup2(0, 100));
		MUST(prctl(PR_GET_PDEATHSIG, &number));
		SHOW(number);
		MUST(prctl(PR_GET_NAME, name));
		SHOW(strcmp(name, "parent"));
		SHOW(prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0));
		SHOW(getpriority(PRIO_PROCESS, 0));
		SHOW(umask(0));
		SHOW(is_blocked(SIGUSR1));
		SHOW(is_pending(SIGUSR1));
		SHOW(alarm(0));
		MUST(write(fd, "abc", 3));
		MUST(close(fd));
	}), 0);
	SHOW(lseek(fd, 0, SEEK_CUR));
	SHOW(umask(0));
}

void report_after_exec(void) {
	struct itimerspec setting;
	stack_t stack;
	SHOW(getpid() == gettid());
	SHOW(signal(SIGUSR1, SIG_DFL) == SIG_DFL);
	SHOW(signal(SIGUSR2, SIG_DFL) == SIG_IGN);
	SHOW(is_blocked(SIGHUP));
	SHOW(is_pending(SIGHUP));
	SHOW(alarm(0) > 0);
	SHOW(syscall(SYS_timer_gettime, 0, &setting));
	MUST(sigaltstack(NULL, &stack));
	SHOW(stack.ss_flags);
	SHOW(fcntl(50, F_GETFD));
	SHOW(fcntl(51, F_GETFD));
}

static void *exec_report(void *unused) {
	exec_case("report_after_exec");
	return NULL;
}

static void exec_from_thread(void) {
	timer_t timer;
	SHOW(execl("absent", "absent", NULL));
	SHOW(execl(".", ".", NULL));
	handle(SIGUSR1, record, 0);
	signal(SIGUSR2, SIG_IGN);
	block(SIGHUP);
	kill(getpid(), SIGHUP);
	alarm(1000);
	MUST(timer_create(CLOCK_MONOTONIC, NULL, &timer));
	MUST(dup3(1, 50, O_CLOEXEC));
	MUST(dup2(1, 51));
	join(start_thread(exec_report, NULL));
}

static void spawning(void) {
	static volatile int shared;
	pid_t child = vfork();
	if (child == 0) {
		usleep(1000);
		shared = 1;
		_exit(4);
	}
	SHOW(shared);
	SHOW(await(child, 0));
	char *args[] = {"conformance", NULL};
	SHOW(posix_spawn(&child, "absent", NULL, NULL, args, environ));
	SHOW(posix_spawn(&child, "/proc/self/exe", NULL, NULL, args, environ));
	SHOW(await(child, 0));
}

static void *outlive(void *first) {
	join(*(pthread_t *)first);
	SHOW(kill(getpid(), 0));
	exit(9);
}

static void first_thread_ends_first(void) {
	static pthread_t first;
	SHOW(await(CHILD(first = pthread_self(); start_thread(outlive, &first); pthread_exit(NULL)), 0));
}

static void closing_ranges(void) {
	const int close_on_exec = 4;
	for (int fd = 60; fd < 64; fd++) MUST(dup2(1, fd));
	SHOW(syscall(SYS_close_range, 61, 60, 0));
	SHOW(syscall(SYS_close_range, 60, 61, 1));
	SHOW(syscall(SYS_close_range, 61, 61, close_on_exec));
	SHOW(syscall(SYS_close_range, 62, ~0U, 0));
	for (int fd = 60; fd < 64; fd++) SHOW(fcntl(fd, F_GETFD));
}

// An entry of epoll belongs to the open file, and lasts until no process has that file.
static void epoll_across_fork(void) {
	struct gate data = new_gate(), end = new_gate();
	struct epoll_event event = {EPOLLIN, {.u64 = 7}};
	int epoll = MUST(epoll_create1(0));
	await(CHILD(MUST(epoll_ctl(epoll, EPOLL_CTL_ADD, data.in, &event)); open_gate(data)), 0);
	SHOW(epoll_wait(MUST(dup(epoll)), &event, 1, 0));
	SHOW(epoll_ctl(epoll, EPOLL_CTL_ADD, data.in, &event));
	pid_t child = CHILD(pass_gate(end));
	MUST(close(data.in));
	SHOW(epoll_wait(epoll, &event, 1, 0));
	open_gate(end);
	await(child, 0);
	SHOW(epoll_wait(epoll, &event, 1, 0));
}

const struct test_case child_cases[] = {
	CASE(wait_statuses), CASE(child_signal), CASE(orphans), CASE(parent_death_signal), CASE(inheritance),
	CASE(exec_from_thread), CASE(spawning), CASE(first_thread_ends_first), CASE(closing_ranges), CASE(epoll_across_fork),
	{},
};
