#include "conformance.h"

static void groups_and_sessions(void) {
	struct gate ready = new_gate();
	SHOW(getsid(0) == getpid() && getpgrp() == getpid());
	SHOW(setsid());
	SHOW(setpgid(0, 0));
	SHOW(setpgid(getppid(), 0));
	pid_t a = CHILD(pause()), b = CHILD(pause());
	SHOW(setpgid(a, NO_PROCESS));
	SHOW(setpgid(a, -1));
	SHOW(setpgid(a, 0));
	SHOW(setpgid(b, a));
	SHOW(getpgid(b) == a && getsid(b) == getpid());
	pid_t other = CHILD(MUST(setsid()); open_gate(ready); pause());
	pass_gate(ready);
	SHOW(setpgid(other, 0));
	SHOW(setpgid(b, other));
	SHOW(waitpid(0, NULL, WNOHANG));
	SHOW(kill(-a, SIGTERM));
	SHOW(await(-a, 0));
	SHOW(await(-a, 0));
	SHOW(kill(-a, 0));
	MUST(kill(other, SIGKILL));
	SHOW(await(-1, 0));
}

static void group_after_exec(void) {
	struct gate g = new_gate();
	pid_t child = CHILD(MUST(fcntl(g.out, F_SETFD, FD_CLOEXEC)); exec_case("none"));
	MUST(close(g.out));
	pass_gate(g); // exec closes the other end
	SHOW(setpgid(child, 0));
	await(child, 0);
}

static void stop_and_continue(void) {
	struct gate g = new_gate();
	block(SIGCHLD);
	pid_t child = CHILD(pass_gate(g); _exit(2));
	MUST(kill(child, SIGSTOP));
	siginfo_t info = take(SIGCHLD);
	SHOW(info.si_code);
	SHOW(info.si_status);
	SHOW(waitpid(child, NULL, WNOHANG | WCONTINUED));
	SHOW(await(child, WUNTRACED));
	SHOW(waitpid(child, NULL, WNOHANG | WUNTRACED));
	open_gate(g);
	usleep(2000);
	pass_gate(g); // the stopped child has not taken the byte
	MUST(kill(child, SIGCONT));
	SHOW(await(child, WCONTINUED));
	SHOW(take(SIGCHLD).si_code);
	open_gate(g);
	SHOW(await(child, 0));
}

static void *count_forever(void *counter) {
	for (;; usleep(100)) ++*(volatile int *)counter;
}

static void stop_affects_all_threads(void) {
	volatile int *counter = shared_page();
	handle(SIGCHLD, record, SA_NOCLDSTOP);
	pid_t child = CHILD(start_thread(count_forever, (void *)counter); raise(SIGSTOP); pause());
	await(child, WUNTRACED);
	int before = *counter;
	usleep(2000);
	SHOW(*counter - before);
	MUST(kill(child, SIGCONT));
	UNTIL(*counter > before);
	MUST(kill(child, SIGSTOP));
	await(child, WUNTRACED);
	SHOW(handled);
	MUST(kill(child, SIGKILL));
	SHOW(await(child, 0));
}

static void signals_wait_while_stopped(void) {
	pid_t child = CHILD(raise(SIGSTOP); pause());
	await(child, WUNTRACED);
	MUST(kill(child, SIGTERM));
	usleep(2000);
	SHOW(waitpid(child, NULL, WNOHANG));
	MUST(kill(child, SIGCONT));
	SHOW(await(child, 0));
}

static void terminal_stops(void) {
	SHOW(raise(SIGTSTP)); // an orphaned group ignores it
	pid_t child = CHILD(MUST(setpgid(0, 0)); block(SIGTTIN); raise(SIGTTIN); unblock(SIGTTIN));
	SHOW(await(child, WUNTRACED));
	MUST(kill(child, SIGCONT));
	SHOW(await(child, 0));
	block(SIGTSTP);
	block(SIGCONT);
	raise(SIGTSTP);
	raise(SIGCONT);
	SHOW(is_pending(SIGTSTP));
	raise(SIGTSTP);
	SHOW(is_pending(SIGCONT));
}

static void orphaned_group_is_hung_up(void) {
	MUST(prctl(PR_SET_CHILD_SUBREAPER, 1));
	await(CHILD(MUST(setsid()); await(CHILD(MUST(setpgid(0, 0)); raise(SIGSTOP)), WUNTRACED)), 0);
	SHOW(await(-1, 0));
}

const struct test_case job_cases[] = {
	CASE(groups_and_sessions), CASE(group_after_exec), CASE(stop_and_continue), CASE(stop_affects_all_threads),
	CASE(signals_wait_while_stopped), CASE(terminal_stops), CASE(orphaned_group_is_hung_up), {},
};
