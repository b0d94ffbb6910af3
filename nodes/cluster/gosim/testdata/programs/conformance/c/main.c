// Usage: conformance TOPIC DIRECTORY. Each case runs in its own process and session.
#include "conformance.h"

static const struct {
	const char *name;
	const struct test_case *cases;
} topics[] = {
	{"children", child_cases}, {"jobs", job_cases}, {"handlers", handler_cases}, {"timers", timer_cases},
	{"futexes", futex_cases},  {"ipc", ipc_cases},  {"users", user_cases},
	{"permissions", permission_cases}, {"sharing", sharing_cases}, {"sockets", socket_cases},
};

static const struct test_case after_exec[] = {CASE(report_after_exec), CASE(report_user_after_exec), {}};

volatile sig_atomic_t handled;
siginfo_t last_info;

void show(const char *file, int line, long value) {
	char text[200];
	int saved = errno;
	int n = value == -1 ? sprintf(text, "%s:%d errno %d\n", file, line, saved)
	                    : sprintf(text, "%s:%d %ld\n", file, line, value);
	if (write(1, text, n) != n) abort();
	errno = saved;
}

long must(const char *file, int line, long value) {
	if (value == -1) {
		dprintf(1, "FAILED: %s:%d %s\n", file, line, strerror(errno));
		_exit(1);
	}
	return value;
}

int await(pid_t child, int options) {
	int status;
	MUST(TEMP_FAILURE_RETRY(waitpid(child, &status, options)));
	return status & ~(WIFSIGNALED(status) ? WCOREFLAG : 0);
}

struct gate new_gate(void) {
	int fds[2];
	MUST(pipe(fds));
	return (struct gate){fds[0], fds[1]};
}

void open_gate(struct gate g) { MUST(write(g.out, "x", 1)); }

void pass_gate(struct gate g) {
	char c;
	MUST(TEMP_FAILURE_RETRY(read(g.in, &c, 1)));
}

void record(int signal, siginfo_t *info, void *context) {
	last_info = *info;
	handled++;
}

void handle(int signal, void (*handler)(int, siginfo_t *, void *), int flags) {
	MUST(sigaction(signal, &(struct sigaction){.sa_sigaction = handler, .sa_flags = flags | SA_SIGINFO}, NULL));
}

sigset_t *only(int signal) {
	static __thread sigset_t set;
	sigemptyset(&set);
	if (signal != 0) sigaddset(&set, signal);
	return &set;
}

void block(int signal) { MUST(sigprocmask(SIG_BLOCK, only(signal), NULL)); }
void unblock(int signal) { MUST(sigprocmask(SIG_UNBLOCK, only(signal), NULL)); }

int is_blocked(int signal) {
	sigset_t set;
	MUST(sigprocmask(SIG_BLOCK, NULL, &set));
	return sigismember(&set, signal);
}

int is_pending(int signal) {
	sigset_t set;
	MUST(sigpending(&set));
	return sigismember(&set, signal);
}

siginfo_t take(int signal) {
	siginfo_t info;
	MUST(TEMP_FAILURE_RETRY(sigwaitinfo(only(signal), &info)));
	return info;
}

void tick(int microseconds) {
	MUST(setitimer(ITIMER_REAL, &(struct itimerval){{0, microseconds}, {0, microseconds}}, NULL));
}

void *shared_page(void) { return (void *)MUST(mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0)); }

pthread_t start_thread(void *(*run)(void *), void *argument) {
	pthread_t thread;
	if (pthread_create(&thread, NULL, run, argument) != 0) abort();
	return thread;
}

long join(pthread_t thread) {
	void *result;
	if (pthread_join(thread, &result) != 0) abort();
	return (long)result;
}

void exec_case(const char *name) { MUST(execl("/proc/self/exe", "conformance", "exec", name, NULL)); }

// run_case ends a case that waits for a condition that never holds.
static void run_case(const struct test_case *c) {
	block(SIGCHLD);
	pid_t child = CHILD(unblock(SIGCHLD); MUST(setsid()); c->run());
	if (sigtimedwait(only(SIGCHLD), NULL, &(struct timespec){60}) == -1) kill(-child, SIGKILL);
	int status = await(child, 0);
	if (status != 0) dprintf(1, "FAILED: wait status %#x\n", status);
}

int main(int argc, char **argv) {
	if (argc != 3) return 2;
	if (strcmp(argv[1], "exec") == 0) {
		for (const struct test_case *c = after_exec; c->name; c++) {
			if (strcmp(argv[2], c->name) == 0) c->run();
		}
		return 0;
	}
	// The test may have inherited ignored or blocked signals.
	for (int s = 1; s < NSIG; s++) signal(s, SIG_DFL);
	MUST(sigprocmask(SIG_SETMASK, only(0), NULL));
	MUST(chdir(argv[2]));
	for (size_t t = 0; t < sizeof topics / sizeof *topics; t++) {
		for (const struct test_case *c = topics[t].cases; c->name && strcmp(argv[1], topics[t].name) == 0; c++) {
			dprintf(1, "case %td %s\n", c - topics[t].cases, c->name);
			run_case(c);
		}
	}
	return 0;
}
