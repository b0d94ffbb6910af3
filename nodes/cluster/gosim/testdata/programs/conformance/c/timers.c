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

const struct test_case timer_cases[] = {
	CASE(interval_timer), CASE(posix_timers), CASE(overruns), CASE(ignored_timer_continues), CASE(timer_notifications),
	CASE(thread_clock), {},
};
