#include "conformance.h"
#include <poll.h>
#include <setjmp.h>
#include <sys/epoll.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>

static void default_actions(void) {
	MUST(setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0}));
	for (int s = 1; s < 36; s++) {
		if (s != SIGSTOP && s != 32 && s != 33) SHOW(await(CHILD(kill(getpid(), s)), 0));
	}
}

static void show_mask(int signal, siginfo_t *info, void *context) {
	SHOW(is_blocked(SIGUSR1));
	SHOW(is_blocked(SIGUSR2));
	SHOW(sigismember(&((ucontext_t *)context)->uc_sigmask, SIGHUP));
}

static void action_flags(void) {
	struct sigaction a = {.sa_sigaction = show_mask, .sa_flags = SA_SIGINFO, .sa_mask = *only(SIGUSR2)};
	SHOW(sigaction(SIGKILL, &a, NULL));
	MUST(sigaction(SIGUSR1, &a, NULL));
	block(SIGHUP);
	raise(SIGUSR1);
	SHOW(is_blocked(SIGUSR1));
	handle(SIGUSR1, show_mask, SA_NODEFER | SA_RESETHAND);
	raise(SIGUSR1);
	MUST(sigaction(SIGUSR1, NULL, &a));
	SHOW(a.sa_handler == SIG_DFL);
}

static void show_signal(int signal, siginfo_t *info, void *context) {
	SHOW(signal);
	SHOW(info->si_code);
	SHOW(info->si_pid == getpid() && info->si_uid == getuid());
	if (info->si_code == SI_QUEUE) SHOW(info->si_value.sival_int);
}

static void queueing(void) {
	int signals[] = {SIGRTMIN + 1, SIGUSR2, SIGRTMIN, SIGUSR1};
	for (int i = 0; i < 4; i++) {
		handle(signals[i], show_signal, 0);
		block(signals[i]);
		MUST(sigqueue(getpid(), signals[i], (union sigval){i}));
		MUST(kill(getpid(), signals[i]));
	}
	raise(SIGUSR2); // for the thread
	MUST(sigprocmask(SIG_SETMASK, only(0), NULL));

	block(SIGUSR1);
	raise(SIGUSR1);
	signal(SIGUSR1, SIG_IGN);
	SHOW(is_pending(SIGUSR1));
	raise(SIGUSR1);
	SHOW(is_pending(SIGUSR1));
	SHOW(syscall(SYS_rt_sigqueueinfo, getppid(), 0, &(siginfo_t){.si_code = SI_USER}));
	SHOW(sigqueue(NO_PROCESS, 0, (union sigval){}));
}

static struct gate input;

static void feed_input(int signal, siginfo_t *info, void *context) {
	if (++handled == 3) open_gate(input);
}

static void restarting(void) {
	char c;
	int sockets[2];
	struct timespec rest;
	struct timeval timeout = {1000};
	struct epoll_event event;
	input = new_gate();
	MUST(socketpair(AF_UNIX, SOCK_STREAM, 0, sockets));
	pid_t child = CHILD(pause());
	int first = MUST(open("lock", O_CREAT | O_RDWR, 0600)), second = MUST(open("lock", O_RDWR));
	MUST(flock(first, LOCK_EX));
	handle(SIGALRM, record, 0);
	tick(1000);
	SHOW(read(input.in, &c, 1));
	SHOW(recv(sockets[0], &c, 1, 0));
	SHOW(waitpid(child, NULL, 0));
	SHOW(flock(second, LOCK_EX));
	MUST(kill(child, SIGKILL));

	handle(SIGALRM, record, SA_RESTART); // these calls never restart
	SHOW(pause());
	SHOW(poll(NULL, 0, -1));
	SHOW(epoll_wait(MUST(epoll_create1(0)), &event, 1, -1));
	SHOW(sigwaitinfo(only(SIGUSR1), NULL));
	SHOW(nanosleep(&(struct timespec){1000}, &rest));
	SHOW(rest.tv_sec > 900 && rest.tv_sec <= 1000);
#ifdef SYS_select
	SHOW(syscall(SYS_select, 0, NULL, NULL, NULL, &timeout));
#else
	SHOW(select(0, NULL, NULL, NULL, &timeout));
#endif
	SHOW(timeout.tv_sec > 900);
	MUST(setsockopt(sockets[0], SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout));
	SHOW(recv(sockets[0], &c, 1, 0));

	tick(0);
	handled = 0;
	handle(SIGALRM, feed_input, SA_RESTART);
	tick(1000);
	SHOW(read(input.in, &c, 1));
}

// A call that has transferred some data returns that amount, and does not start again.
static void partial_transfers(void) {
	static char data[16 << 20];
	int sockets[2];
	struct gate g = new_gate();
	MUST(socketpair(AF_UNIX, SOCK_STREAM, 0, sockets));
	handle(SIGALRM, record, SA_RESTART);
	tick(20000);
	long n = write(g.out, data, sizeof data);
	SHOW(n > 0 && n < sizeof data);
	n = send(sockets[0], data, sizeof data, 0);
	SHOW(n > 0 && n < sizeof data);
	SHOW(recv(sockets[1], data, sizeof data, MSG_WAITALL) == n);
}

static void temporary_masks(void) {
	struct epoll_event event;
	struct gate ready = new_gate();
	int epoll = MUST(epoll_create1(0));
	handle(SIGUSR1, record, SA_RESTART);
	block(SIGUSR1);
	for (int call = 0; call < 5; call++) {
		raise(SIGUSR1);
		if (call == 0) SHOW(sigsuspend(only(0)));
		if (call == 1) SHOW(ppoll(NULL, 0, NULL, only(0)));
		if (call == 2) SHOW(pselect(0, NULL, NULL, NULL, NULL, only(0)));
		if (call == 3) SHOW(epoll_pwait(epoll, &event, 1, -1, only(0)));
		if (call == 4) SHOW(ppoll(&(struct pollfd){ready.out, POLLOUT}, 1, NULL, only(0)));
		SHOW(handled);
		SHOW(is_blocked(SIGUSR1));
	}
	SHOW(sigtimedwait(only(SIGUSR1), NULL, &(struct timespec){}));
	SHOW(sigtimedwait(only(SIGUSR1), NULL, &(struct timespec){0, 1000}));
	SHOW(sigtimedwait(only(SIGUSR1), NULL, &(struct timespec){0, -1}));
}

static void temporary_masks_without_waiting(void) {
	struct epoll_event event;
	struct gate empty = new_gate();
	fd_set reads;
	FD_ZERO(&reads);
	FD_SET(empty.in, &reads);
	handle(SIGUSR1, record, SA_RESTART);
	block(SIGUSR1);
	for (int call = 0; call < 3; call++) {
		raise(SIGUSR1);
		if (call == 0) SHOW(ppoll(NULL, 0, &(struct timespec){}, only(0)));
		if (call == 1) SHOW(pselect(empty.in + 1, &reads, NULL, NULL, &(struct timespec){}, only(0)));
		if (call == 2) SHOW(epoll_pwait(MUST(epoll_create1(0)), &event, 1, 0, only(0)));
		SHOW(handled);
	}
	SHOW(FD_ISSET(empty.in, &reads));
}

// The flag O_ASYNC of open starts no signals, so there are none to stop.
static void async_flag_of_open(void) {
	MUST(mkfifo("async", 0600));
	SHOW(fcntl(MUST(open("async", O_RDWR | O_ASYNC)), F_SETFL, 0));
}

static volatile pid_t receiver;

static void note_receiver(int signal, siginfo_t *info, void *context) { receiver = gettid(); }

static void *receive_signal(void *unused) {
	unblock(SIGUSR1);
	UNTIL(receiver != 0);
	return (void *)(long)(receiver == gettid());
}

static void *wait_for_signal(void *unused) { return (void *)(long)take(SIGUSR1).si_signo; }
static void *see_pending(void *unused) { return (void *)(long)is_pending(SIGUSR1); }

static void *break_pipe(void *unused) {
	struct gate g = new_gate();
	block(SIGPIPE);
	MUST(close(g.in));
	SHOW(write(g.out, "x", 1));
	return (void *)(long)is_pending(SIGPIPE);
}

static void choice_of_thread(void) {
	handle(SIGUSR1, note_receiver, 0);
	block(SIGUSR1);
	pthread_t thread = start_thread(receive_signal, NULL);
	MUST(kill(getpid(), SIGUSR1));
	SHOW(join(thread));
	thread = start_thread(wait_for_signal, NULL);
	MUST(kill(getpid(), SIGUSR1));
	SHOW(join(thread));
	raise(SIGUSR1);
	SHOW(join(start_thread(see_pending, NULL)));
	SHOW(join(start_thread(break_pipe, NULL)));
}

static char alternate[1 << 16];
static sigjmp_buf recovery;

static void recover(int signal, siginfo_t *info, void *context) {
	stack_t stack;
	last_info = *info;
	SHOW((size_t)((char *)&stack - alternate) < sizeof alternate);
	MUST(sigaltstack(NULL, &stack));
	SHOW(stack.ss_flags);
	SHOW(sigaltstack(&(stack_t){.ss_flags = SS_DISABLE}, NULL));
	siglongjmp(recovery, 1);
}

static void allow_access(int signal, siginfo_t *info, void *context) {
	MUST(mprotect(info->si_addr, 4096, PROT_READ | PROT_WRITE));
}

static void faults(void) {
	MUST(setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0}));
	volatile char *page = (char *)MUST(mmap(NULL, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
	SHOW(sigaltstack(&(stack_t){alternate, 0, 100}, NULL));
	SHOW(sigaltstack(&(stack_t){alternate, 8, sizeof alternate}, NULL));
	MUST(sigaltstack(&(stack_t){alternate, 0, sizeof alternate}, NULL));
	handle(SIGSEGV, recover, SA_ONSTACK);
	handle(SIGILL, recover, SA_ONSTACK);
	handle(SIGTRAP, recover, SA_ONSTACK); // __builtin_trap on arm64
	if (!sigsetjmp(recovery, 1)) page[5] = 1;
	SHOW(last_info.si_code);
	SHOW((char *)last_info.si_addr - page);
	if (!sigsetjmp(recovery, 1)) __builtin_trap();
	SHOW(last_info.si_signo);
	SHOW(await(CHILD(block(SIGSEGV); page[0] = 1), 0));
	SHOW(await(CHILD(signal(SIGSEGV, SIG_IGN); page[0] = 1), 0));
	handle(SIGSEGV, allow_access, 0);
	page[0] = 42;
	SHOW(page[0]);
}

#ifdef __x86_64__
#include <xmmintrin.h>
#define ROUNDING() _MM_GET_ROUNDING_MODE()
#define SET_ROUNDING(mode) _MM_SET_ROUNDING_MODE((mode) << 13)
#else
#define ROUNDING() __builtin_aarch64_get_fpcr()
#define SET_ROUNDING(mode) __builtin_aarch64_set_fpcr((mode) << 22)
#endif

static void change_rounding(int signal, siginfo_t *info, void *context) {
	SHOW(ROUNDING());
	SET_ROUNDING(2);
}

static void vector_registers(void) {
	handle(SIGUSR1, change_rounding, 0);
	SET_ROUNDING(1);
	raise(SIGUSR1);
	SHOW(ROUNDING());
}

static void signal_descriptors(void) {
	struct signalfd_siginfo infos[3];
	struct epoll_event event = {EPOLLIN};
	block(SIGUSR1);
	block(SIGRTMIN);
	block(SIGCHLD);
	SHOW(signalfd(-1, only(SIGUSR1), 1));
	SHOW(signalfd(1, only(SIGUSR1), 0));
	int fd = MUST(signalfd(-1, only(SIGUSR1), SFD_NONBLOCK)), copy = MUST(dup(fd)), epoll = MUST(epoll_create1(0));
	MUST(epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event));
	SHOW(read(fd, infos, 10));
	for (int i = 1; i <= 2; i++) MUST(sigqueue(getpid(), SIGRTMIN, (union sigval){i}));
	SHOW(read(fd, infos, sizeof infos));
	SHOW(epoll_wait(epoll, &event, 1, 0));
	SHOW(signalfd(copy, only(SIGRTMIN), 0) == copy);
	SHOW(epoll_wait(epoll, &event, 1, 0));
	pid_t child = CHILD({ // it reads its own signals
		SHOW(poll(&(struct pollfd){fd, POLLIN}, 1, 0));
		raise(SIGRTMIN);
		SHOW(read(fd, infos, sizeof infos));
		_exit(6);
	});
	await(child, 0);
	SHOW(read(fd, infos, sizeof infos));
	SHOW(infos[1].ssi_int);
	SHOW(infos[1].ssi_code == SI_QUEUE && infos[1].ssi_pid == getpid());
	SHOW(read(MUST(signalfd(-1, only(SIGCHLD), 0)), infos, sizeof infos));
	SHOW(infos[0].ssi_status);
	CHILD(usleep(1000); kill(getppid(), SIGRTMIN));
	SHOW(epoll_wait(epoll, &event, 1, -1));
}

const struct test_case handler_cases[] = {
	CASE(default_actions), CASE(action_flags), CASE(queueing), CASE(restarting), CASE(partial_transfers),
	CASE(temporary_masks), CASE(temporary_masks_without_waiting), CASE(async_flag_of_open), CASE(choice_of_thread),
	CASE(faults), CASE(vector_registers), CASE(signal_descriptors), {},
};
