#include "conformance.h"
#include <limits.h>
#include <linux/futex.h>

static long futex(void *word, int operation, int value, const void *timeout_or_count, void *second, int third) {
	return syscall(SYS_futex, word, operation, value, timeout_or_count, second, third);
}

// waiters counts the waiters of a futex, by moving them to the same futex.
static long waiters(int *word) { return MUST(futex(word, FUTEX_REQUEUE, 0, (void *)INT_MAX, word, 0)); }

static void wait_errors(void) {
	int word = 1;
	struct timespec soon = {0, 1000};
	SHOW(futex(&word, FUTEX_WAIT, 0, NULL, NULL, 0));
	SHOW(futex(&word, FUTEX_WAIT_PRIVATE, 1, &soon, NULL, 0));
	SHOW(futex(&word, FUTEX_WAIT, 1, &(struct timespec){0, -1}, NULL, 0));
	SHOW(futex(&word, FUTEX_WAIT_BITSET, 1, &soon, NULL, 0));
	SHOW(futex(&word, FUTEX_WAIT_BITSET, 1, &soon, NULL, 1));
	SHOW(futex(&word, FUTEX_WAIT_BITSET | FUTEX_CLOCK_REALTIME, 1, &soon, NULL, 1));
	SHOW(futex(&word, FUTEX_WAKE | FUTEX_CLOCK_REALTIME, 1, NULL, NULL, 0));
	SHOW(futex((char *)&word + 1, FUTEX_WAKE, 1, NULL, NULL, 0));
	SHOW(futex(NULL, FUTEX_WAIT, 0, NULL, NULL, 0));
	SHOW(futex(&word, 99, 0, NULL, NULL, 0));
	SHOW(futex(&word, FUTEX_WAKE, 1, NULL, NULL, 0));
	handle(SIGALRM, record, 0);
	tick(1000);
	SHOW(futex(&word, FUTEX_WAIT, 1, NULL, NULL, 0));
	handle(SIGALRM, record, SA_RESTART);
	SHOW(futex(&word, FUTEX_WAIT, 1, &(struct timespec){1000}, NULL, 0));
}

static void *wait_for_bit_two(void *word) { return (void *)futex(word, FUTEX_WAIT_BITSET, *(int *)word, NULL, NULL, 2); }

static void add_waiters(int *word, int count) {
	long wanted = waiters(word) + count;
	while (count-- > 0) start_thread(wait_for_bit_two, word);
	UNTIL(waiters(word) == wanted);
}

static void wake_and_requeue(void) {
	static int a, b;
	add_waiters(&a, 6);
	SHOW(futex(&a, FUTEX_WAKE_BITSET, 9, NULL, NULL, 1));
	SHOW(futex(&a, FUTEX_WAKE_BITSET, 1, NULL, NULL, 3));
	SHOW(futex(&a, FUTEX_CMP_REQUEUE, 1, (void *)2, &b, 5));
	SHOW(futex(&a, FUTEX_CMP_REQUEUE, -1, (void *)2, &b, 0));
	SHOW(futex(&a, FUTEX_CMP_REQUEUE, 1, (void *)2, &b, 0));
	SHOW(futex(&b, FUTEX_WAKE, 9, NULL, NULL, 0));
	SHOW(futex(&a, FUTEX_WAKE, 9, NULL, NULL, 0));
}

static void wake_with_operation(void) {
	static int a, b = 5;
	for (int change = FUTEX_OP_SET; change <= FUTEX_OP_XOR + 1; change++) {
		for (int comparison = FUTEX_OP_CMP_EQ; comparison <= FUTEX_OP_CMP_GE; comparison++) {
			if (waiters(&b) == 0) add_waiters(&b, 1);
			SHOW(futex(&a, FUTEX_WAKE_OP, 1, (void *)1, &b, FUTEX_OP(change, (comparison - 2), comparison, 1)));
			SHOW(b + 1000);
		}
	}
	MUST(futex(&a, FUTEX_WAKE_OP, 1, (void *)1, &b, FUTEX_OP((FUTEX_OP_SET | FUTEX_OP_OPARG_SHIFT), 4, 0, 0)));
	SHOW(b);
}

static void between_processes(void) {
	static int private;
	int *shared = shared_page();
	pid_t child = CHILD(start_thread(wait_for_bit_two, &private); UNTIL(waiters(&private) == 1); wait_for_bit_two(shared));
	UNTIL(waiters(shared) == 1);
	SHOW(waiters(&private));
	SHOW(futex(shared, FUTEX_WAKE, 1, NULL, NULL, 0));
	SHOW(await(child, 0));

	int page = getpagesize(), fd = MUST(open("futex", O_CREAT | O_RDWR, 0600));
	MUST(ftruncate(fd, 2 * page));
	int *whole = (int *)MUST(mmap(NULL, 2 * page, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0));
	child = CHILD(wait_for_bit_two(mmap(NULL, page, PROT_READ | PROT_WRITE, MAP_SHARED, fd, page)));
	UNTIL(waiters(whole + page / sizeof *whole) == 1);
	MUST(kill(child, SIGKILL));
	await(child, 0);
	SHOW(waiters(whole + page / sizeof *whole));
}

static void *contend(void *word) {
	SHOW(futex(word, FUTEX_UNLOCK_PI, 0, NULL, NULL, 0));
	SHOW(futex(word, FUTEX_TRYLOCK_PI, 0, NULL, NULL, 0));
	SHOW(futex(word, FUTEX_LOCK_PI, 0, &(struct timespec){1}, NULL, 0));
	return NULL;
}

static void *lock_and_unlock(void *word) {
	SHOW(futex(word, FUTEX_LOCK_PI, 0, NULL, NULL, 0));
	SHOW((*(int *)word & FUTEX_TID_MASK) == gettid());
	return (void *)futex(word, FUTEX_UNLOCK_PI, 0, NULL, NULL, 0);
}

static void priority_inheritance(void) {
	static int word = NO_PROCESS;
	SHOW(futex(&word, FUTEX_LOCK_PI, 0, NULL, NULL, 0));
	word = 0;
	SHOW(futex(&word, FUTEX_LOCK_PI, 0, NULL, NULL, 0));
	SHOW(word == gettid());
	SHOW(futex(&word, FUTEX_LOCK_PI, 0, NULL, NULL, 0));
	join(start_thread(contend, &word));
	word = gettid();
	pthread_t thread = start_thread(lock_and_unlock, &word);
	UNTIL(word & FUTEX_WAITERS);
	MUST(futex(&word, FUTEX_UNLOCK_PI, 0, NULL, NULL, 0));
	SHOW(join(thread));
	SHOW(word);
}

static pthread_mutex_t *new_mutex(int protocol) {
	pthread_mutex_t *mutex = shared_page();
	pthread_mutexattr_t attributes;
	pthread_mutexattr_init(&attributes);
	pthread_mutexattr_setpshared(&attributes, PTHREAD_PROCESS_SHARED);
	pthread_mutexattr_setrobust(&attributes, PTHREAD_MUTEX_ROBUST);
	pthread_mutexattr_setprotocol(&attributes, protocol);
	SHOW(pthread_mutex_init(mutex, &attributes));
	return mutex;
}

static void *lock(void *mutex) { return (void *)(long)pthread_mutex_lock(mutex); }

static void recover(pthread_mutex_t *mutex) {
	SHOW(pthread_mutex_lock(mutex));
	SHOW(pthread_mutex_consistent(mutex));
	SHOW(pthread_mutex_unlock(mutex));
}

static void robust_mutexes(void) {
	struct gate locked = new_gate();
	for (int protocol = PTHREAD_PRIO_NONE; protocol <= PTHREAD_PRIO_INHERIT; protocol++) {
		pthread_mutex_t *mutex = new_mutex(protocol);
		join(start_thread(lock, mutex));
		recover(mutex);
		await(CHILD(lock(mutex); exec_case("none")), 0);
		recover(mutex);
		CHILD(lock(mutex); open_gate(locked); UNTIL(*(volatile int *)mutex & FUTEX_WAITERS); raise(SIGKILL));
		pass_gate(locked);
		recover(mutex);
	}
}

static long total;

static void *add_under_lock(void *mutex) {
	for (int i = 0; i < 50; i++) {
		pthread_mutex_lock(mutex);
		long before = total;
		sched_yield();
		total = before + 1;
		pthread_mutex_unlock(mutex);
	}
	return NULL;
}

static void mutual_exclusion(void) {
	for (int protocol = PTHREAD_PRIO_NONE; protocol <= PTHREAD_PRIO_INHERIT; protocol++) {
		pthread_mutex_t *mutex = new_mutex(protocol);
		pthread_t threads[4];
		for (int i = 0; i < 4; i++) threads[i] = start_thread(add_under_lock, mutex);
		for (int i = 0; i < 4; i++) join(threads[i]);
		SHOW(total);
	}
}

const struct test_case futex_cases[] = {
	CASE(wait_errors), CASE(wake_and_requeue), CASE(wake_with_operation), CASE(between_processes),
	CASE(priority_inheritance), CASE(robust_mutexes), CASE(mutual_exclusion), {},
};
