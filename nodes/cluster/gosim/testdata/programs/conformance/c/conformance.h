// The cases that Go cannot express. They follow the rules in ../main.go.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

// A list of cases ends with an empty one.
struct test_case {
	const char *name;
	void (*run)(void);
};

#define CASE(f) {#f, f}

extern const struct test_case child_cases[], job_cases[], handler_cases[], timer_cases[], futex_cases[], ipc_cases[],
	user_cases[], permission_cases[], sharing_cases[], socket_cases[];

// SHOW prints a value, or the name of errno if the value is -1.
#define SHOW(value) show(__FILE__, __LINE__, (long)(value))
// MUST ends the case if a preparation fails, and otherwise returns its result.
#define MUST(value) must(__FILE__, __LINE__, (long)(value))
// UNTIL waits for a condition for which there is no event.
#define UNTIL(condition) while (!(condition)) usleep(200)
// CHILD runs statements in a new process, and returns its ID.
#define CHILD(...) ({ pid_t child_ = MUST(fork()); if (child_ == 0) { __VA_ARGS__; _exit(0); } child_; })

// NO_PROCESS is above the largest pid_max.
#define NO_PROCESS (1 << 23)

void show(const char *file, int line, long value);
long must(const char *file, int line, long value);

// await returns the wait status of a child.
int await(pid_t child, int options);

// A gate lets a process wait for another one. Each call of open_gate ends one call of pass_gate.
struct gate {
	int in, out;
};

struct gate new_gate(void);
void open_gate(struct gate g);
void pass_gate(struct gate g);

// handled counts the signals that record has handled, and last_info describes the last one.
extern volatile sig_atomic_t handled;
extern siginfo_t last_info;

void record(int signal, siginfo_t *info, void *context);
void handle(int signal, void (*handler)(int, siginfo_t *, void *), int flags);
sigset_t *only(int signal); // the result is valid until the thread's next call
void block(int signal);
void unblock(int signal);
int is_blocked(int signal);
int is_pending(int signal);
siginfo_t take(int signal); // waits for a blocked signal

// tick sends SIGALRM with this period, or stops if it is 0. A call that blocks is thus interrupted, however late it starts.
void tick(int microseconds);

void *shared_page(void);
pthread_t start_thread(void *(*run)(void *), void *argument);
long join(pthread_t thread);

// exec_case replaces the program with one that runs a function of after_exec, or nothing for another name.
void exec_case(const char *name);
void report_after_exec(void);
void report_user_after_exec(void);
