// These cases need root with at least the default capabilities of Docker.
#include "conformance.h"
#include <grp.h>
#include <linux/capability.h>
#include <sys/resource.h>
#include <sys/shm.h>

#define DOCKER_CAPABILITIES 0xa80425fb

static struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3};

static long set_capabilities(unsigned effective, unsigned permitted, unsigned inheritable) {
	return syscall(SYS_capset, &header, (struct __user_cap_data_struct[2]){{effective, permitted, inheritable}});
}

static void become_container_root(void) {
	for (long c = 0; prctl(PR_CAPBSET_READ, c) >= 0; c++) {
		if (!((long)DOCKER_CAPABILITIES >> c & 1)) MUST(prctl(PR_CAPBSET_DROP, c));
	}
	MUST(set_capabilities(DOCKER_CAPABILITIES, DOCKER_CAPABILITIES, 0));
	MUST(setresgid(0, 0, 0));
}

static void show_credentials(void) {
	uid_t real, effective, saved;
	struct __user_cap_data_struct sets[2];
	MUST(getresuid(&real, &effective, &saved));
	SHOW(real * 100 + effective * 10 + saved);
	MUST(getresgid(&real, &effective, &saved));
	SHOW(real * 100 + effective * 10 + saved);
	MUST(syscall(SYS_capget, &header, sets));
	SHOW((long)sets[0].effective << 32 | sets[0].permitted);
	SHOW(sets[0].inheritable);
}

// random_changes applies short seeded sequences of the calls that set IDs.
static void random_changes(void) {
	const int calls[] = {SYS_setuid, SYS_setreuid, SYS_setresuid, SYS_setgid, SYS_setregid, SYS_setresgid};
	become_container_root();
	for (unsigned seed = 0; seed < 40; seed++) {
		await(CHILD({
			MUST(prctl(PR_SET_KEEPCAPS, seed % 2));
			for (int step = 0; step < 6; step++) {
				long ids[3];
				for (int i = 0; i < 3; i++) ids[i] = rand_r(&seed) % 4 - 1;
				SHOW(syscall(calls[rand_r(&seed) % 6], ids[0], ids[1], ids[2]));
				show_credentials();
			}
		}), 0);
	}
}

void report_user_after_exec(void) { show_credentials(); }

static void *wait_forever(void *unused) {
	for (;;) pause();
}

static void dropping_privileges(void) {
	gid_t groups[3];
	become_container_root();
	int segment = MUST(shmget(IPC_PRIVATE, 1, 0604));
	await(CHILD({
		start_thread(wait_forever, NULL); // the C library repeats each call in this thread
		SHOW(setgroups(2, (gid_t[]){9, 8}));
		SHOW(setgid(2));
		SHOW(setuid(1));
		SHOW(getgroups(1, groups));
		SHOW(getgroups(3, groups));
		SHOW(groups[0]);
		SHOW(setgroups(0, NULL));
		SHOW(setuid(0));
		SHOW(kill(getppid(), 0));
		SHOW(kill(getppid(), SIGCONT));
		MUST(setrlimit(RLIMIT_NOFILE, &(struct rlimit){100, 100}));
		SHOW(setrlimit(RLIMIT_NOFILE, &(struct rlimit){100, 101}));
		SHOW(shmat(segment, NULL, 0));
		SHOW(shmat(segment, NULL, SHM_RDONLY) != (void *)-1);
		SHOW(shmctl(segment, IPC_RMID, NULL));
	}), 0);
	MUST(shmctl(segment, IPC_RMID, NULL));
}

// ambient_capabilities does what setpriv --ambient-caps does.
static void ambient_capabilities(void) {
	const unsigned bind = 1 << CAP_NET_BIND_SERVICE, kill = 1 << CAP_KILL;
	struct __user_cap_header_struct unknown = {};
	become_container_root();
	SHOW(syscall(SYS_capget, &unknown, NULL));
	SHOW(unknown.version);
	SHOW(set_capabilities(0, 1 << CAP_SYS_ADMIN, 0));
	SHOW(prctl(PR_CAPBSET_DROP, CAP_MKNOD));
	await(CHILD(exec_case("report_user_after_exec")), 0);
	MUST(prctl(PR_SET_KEEPCAPS, 1));
	SHOW(prctl(PR_GET_SECUREBITS));
	MUST(setresuid(1, 1, 1));
	SHOW(prctl(PR_CAPBSET_DROP, CAP_KILL));
	SHOW(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_NET_BIND_SERVICE, 0, 0));
	SHOW(set_capabilities(kill, bind, 0));
	SHOW(set_capabilities(0, bind | kill, bind | kill));
	SHOW(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_NET_BIND_SERVICE, 0, 0));
	SHOW(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_IS_SET, CAP_NET_BIND_SERVICE, 0, 0));
	exec_case("report_user_after_exec");
}

const struct test_case user_cases[] = {CASE(random_changes), CASE(dropping_privileges), CASE(ambient_capabilities), {}};
