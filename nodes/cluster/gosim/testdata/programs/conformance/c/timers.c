#include "conformance.h"
#include <semaphore.h>

static void interval_timer(void) {
	struct itimerval old;
	SHOW(alarm(1000));
	SHOW(alarm(0) > 900);
	SHOW(setitimer(9, &(struct itimerval){}, NULL));
	SHOW(setitimer(ITIMER_REAL, &(struct itimerval){{}, {0, 1000000}}, NULL));
	SHOW(setitimer(ITIMER_PROF, &(struct itimerval){}, NULL));
	block(SIGALRM);
	tick(500);
	for (int i = 0; i < 3; i++) SHOW(take(SIGALRM).si_code);
	MUST(setitimer(ITIMER_REAL, &(struct itimerval){{5}, {}}, &old));
	SHOW(old.it_interval.tv_usec);
	MUST(getitimer(ITIMER_REAL, &old));
	SHOW(old.it_interval.tv_sec + old.it_value.tv_sec + old.it_value.tv_usec);
}

static timer_t new_timer(clockid_t clock, struct sigevent event) {
	timer_t timer;
	MUST(timer_create(clock, &event, &timer));
	return timer;
}

static void arm(timer_t timer, int flags, long first_ns, long interval_ns) {
	MUST(timer_settime(timer, flags, &(struct itimerspec){{0, interval_ns}, {0, first_ns}}, NULL));
}

static void posix_timers(void) {
	timer_t timer;
	struct itimerspec setting;
	SHOW(timer_create(99, NULL, &timer));
	SHOW(timer_create(CLOCK_MONOTONIC, &(struct sigevent){.sigev_signo = 65}, &timer));
	SHOW(timer_create(CLOCK_MONOTONIC, &(struct sigevent){.sigev_signo = 1, .sigev_notify = SIGEV_THREAD_ID}, &timer));
	block(SIGUSR1);
	timer = new_timer(CLOCK_REALTIME, (struct sigevent){.sigev_signo = SIGUSR1, .sigev_value = {42}});
	SHOW(timer_settime(timer, 0, &(struct itimerspec){{}, {0, -1}}, NULL));
	MUST(timer_settime(timer, 0, &(struct itimerspec){{7}, {1000}}, NULL));
	MUST(timer_gettime(timer, &setting));
	SHOW(setting.it_interval.tv_sec);
	SHOW(setting.it_value.tv_sec > 900 && setting.it_value.tv_sec < 1000);
	arm(timer, TIMER_ABSTIME, 1, 0); // long ago
	siginfo_t info = take(SIGUSR1);
	SHOW(info.si_code);
	SHOW(info.si_value.sival_int);
	SHOW(info.si_overrun);
	MUST(timer_gettime(timer, &setting));
	SHOW(setting.it_value.tv_sec + setting.it_value.tv_nsec);
	SHOW(timer_delete(timer));
	SHOW(timer_delete(timer));
}

static void overruns(void) {
	block(SIGRTMIN);
	timer_t timer = new_timer(CLOCK_MONOTONIC, (struct sigevent){.sigev_signo = SIGRTMIN});
	arm(timer, 0, 1, 1000000);
	usleep(5000);
	siginfo_t info = take(SIGRTMIN);
	SHOW(info.si_overrun >= 4);
	SHOW(timer_getoverrun(timer) == info.si_overrun);
}

static void ignored_timer_continues(void) {
	signal(SIGUSR1, SIG_IGN);
	arm(new_timer(CLOCK_MONOTONIC, (struct sigevent){.sigev_signo = SIGUSR1}), 0, 1, 1000000);
	usleep(3000);
	handle(SIGUSR1, record, 0);
	UNTIL(handled >= 2);
	SHOW(last_info.si_code);
}

static void post(union sigval semaphore) { sem_post(semaphore.sival_ptr); }

static void timer_notifications(void) {
	struct itimerspec setting;
	static sem_t fired;
	MUST(sem_init(&fired, 0, 0));
	struct sigevent event = {.sigev_notify = SIGEV_THREAD, .sigev_notify_function = post, .sigev_value.sival_ptr = &fired};
	arm(new_timer(CLOCK_MONOTONIC, event), 0, 1000, 0);
	SHOW(sem_wait(&fired));
	timer_t silent = new_timer(CLOCK_MONOTONIC, (struct sigevent){.sigev_notify = SIGEV_NONE});
	arm(silent, 0, 1000, 0);
	usleep(1000);
	MUST(timer_gettime(silent, &setting));
	SHOW(setting.it_value.tv_nsec);
}

static void thread_clock(void) {
	clockid_t clock;
	struct timespec now;
	SHOW(pthread_getcpuclockid(pthread_self(), &clock));
	SHOW(clock_gettime(clock, &now));
}

static long nanoseconds(clockid_t clock) {
	struct timespec now;
	MUST(clock_gettime(clock, &now));
	return now.tv_sec * 1000000000 + now.tv_nsec;
}

// work uses CPU time until a blocked signal is pending.
static void work(int signal) {
	while (!is_pending(signal)) {
		for (volatile int i = 0; i < 1000; i++) {}
	}
}

static void cpu_timers_expire_by_work_and_not_by_sleep(void) {
	const clockid_t clocks[] = {CLOCK_PROCESS_CPUTIME_ID, CLOCK_THREAD_CPUTIME_ID};
	block(SIGUSR1);
	for (int i = 0; i < 2; i++) {
		timer_t timer = new_timer(clocks[i], (struct sigevent){.sigev_signo = SIGUSR1});
		long start = nanoseconds(clocks[i]);
		arm(timer, 0, 20000000, 0);
		usleep(50000);
		SHOW(is_pending(SIGUSR1));
		work(SIGUSR1);
		SHOW(take(SIGUSR1).si_code);
		SHOW(nanoseconds(clocks[i]) - start >= 20000000);
		SHOW(timer_delete(timer));
	}
}

static void cpu_interval_timers(void) {
	const int timers[] = {ITIMER_VIRTUAL, ITIMER_PROF}, signals[] = {SIGVTALRM, SIGPROF};
	for (int i = 0; i < 2; i++) {
		struct itimerval old;
		block(signals[i]);
		SHOW(setitimer(timers[i], &(struct itimerval){{0, 2000}, {0, 2000}}, NULL));
		for (int round = 0; round < 2; round++) {
			work(signals[i]);
			SHOW(take(signals[i]).si_code);
		}
		SHOW(await(CHILD(MUST(getitimer(timers[i], &old)); _exit(old.it_interval.tv_usec != 0)), 0));
		MUST(setitimer(timers[i], &(struct itimerval){}, &old));
		SHOW(old.it_interval.tv_usec);
	}
}

static void *work_for_20_ms(void *unused) {
	while (nanoseconds(CLOCK_THREAD_CPUTIME_ID) < 20000000) {}
	return NULL;
}

static void thread_timer_ignores_other_threads(void) {
	block(SIGUSR1);
	arm(new_timer(CLOCK_THREAD_CPUTIME_ID, (struct sigevent){.sigev_signo = SIGUSR1}), 0, 15000000, 0);
	join(start_thread(work_for_20_ms, NULL));
	SHOW(is_pending(SIGUSR1));
	SHOW(nanoseconds(CLOCK_PROCESS_CPUTIME_ID) >= 20000000);
}

const struct test_case timer_cases[] = {
	CASE(interval_timer), CASE(posix_timers), CASE(overruns), CASE(ignored_timer_continues), CASE(timer_notifications),
	CASE(thread_clock), CASE(cpu_timers_expire_by_work_and_not_by_sleep), CASE(cpu_interval_timers),
	CASE(thread_timer_ignores_other_threads), {},
};
