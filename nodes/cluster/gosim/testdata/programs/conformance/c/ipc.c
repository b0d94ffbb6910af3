#include "conformance.h"
#include <sys/sem.h>
#include <sys/shm.h>

// The cases remove their objects, which would otherwise stay on the real machine.

static key_t own_key(void) { return 0x4c000000 + getpid(); }

static struct shmid_ds segment_status(int id) {
	struct shmid_ds status;
	MUST(shmctl(id, IPC_STAT, &status));
	return status;
}

static void segment_keys(void) {
	key_t key = own_key();
	SHOW(shmget(key, 100, 0600));
	SHOW(shmget(key, 0, IPC_CREAT | 0600));
	int id = MUST(shmget(key, 100, IPC_CREAT | IPC_EXCL | 0640));
	SHOW(shmget(key, 100, IPC_CREAT | IPC_EXCL | 0600));
	SHOW(shmget(key, 101, 0));
	SHOW(shmget(key, 0, 0) == id);
	struct shmid_ds status = segment_status(id);
	SHOW(status.shm_segsz);
	SHOW(status.shm_perm.mode);
	SHOW(status.shm_perm.__key == key && status.shm_perm.uid == geteuid() && status.shm_cpid == getpid());
	SHOW(status.shm_lpid + status.shm_atime + status.shm_nattch);
	status.shm_perm.mode = 0600;
	SHOW(shmctl(id, IPC_SET, &status));
	SHOW(segment_status(id).shm_perm.mode);
	SHOW(shmctl(id, IPC_RMID, NULL));
	SHOW(shmctl(id, IPC_STAT, &status));
	SHOW(shmat(id, NULL, 0));
}

// PostgreSQL counts the mappings to find backends that have outlived their server.
static void segment_mappings(void) {
	struct gate g = new_gate();
	struct shmid_ds status;
	int id = MUST(shmget(own_key(), 5000, IPC_CREAT | 0600));
	char *first = (char *)MUST(shmat(id, NULL, 0)), *second = (char *)MUST(shmat(id, NULL, SHM_RDONLY));
	SHOW(shmctl(id, IPC_RMID, NULL));
	SHOW(shmget(own_key(), 0, 0));
	SHOW(segment_status(id).shm_perm.mode);
	SHOW(segment_status(id).shm_nattch);
	pid_t child = CHILD(pass_gate(g); first[8191] = 7);
	SHOW(segment_status(id).shm_nattch);
	open_gate(g);
	await(child, 0);
	SHOW(second[8191]);
	SHOW(segment_status(id).shm_nattch);
	SHOW(read(MUST(open("/dev/zero", O_RDONLY)), second, 1));
	SHOW(shmat(id, first, 0));
	SHOW(shmat(id, first + 1, 0));
	SHOW(shmdt(first + 4096));
	SHOW(shmdt(first));
	SHOW(shmdt(first));
	SHOW(shmat(id, first + 1, SHM_RND) == first);
	MUST(munmap(first, 8192));
	SHOW(segment_status(id).shm_nattch);
	SHOW(shmdt(second));
	SHOW(shmctl(id, IPC_STAT, &status));
}

static int change(int id, int index, int by, int flags) { return semop(id, &(struct sembuf){index, by, flags}, 1); }

static void semaphore_values(void) {
	unsigned short values[] = {1, 2};
	struct semid_ds status;
	SHOW(semget(own_key(), 0, IPC_CREAT | 0600));
	int id = MUST(semget(own_key(), 2, IPC_CREAT | 0600));
	SHOW(semget(own_key(), 3, 0));
	SHOW(semctl(id, 0, SETALL, values));
	SHOW(semctl(id, 2, GETVAL));
	SHOW(semctl(id, 0, SETVAL, 32768));
	SHOW(change(id, 2, 1, 0));
	SHOW(change(id, 0, 32767, 0));
	SHOW(change(id, 0, 0, IPC_NOWAIT));
	SHOW(semop(id, (struct sembuf[]){{0, -1}, {1, -3, IPC_NOWAIT}}, 2));
	SHOW(semop(id, (struct sembuf[]){{1, 1}, {1, -3}}, 2));
	SHOW(semtimedop(id, &(struct sembuf){1, -1}, 1, &(struct timespec){0, 1000}));
	SHOW(semctl(id, 0, GETALL, values));
	SHOW(values[0] * 10 + values[1]);
	SHOW(semctl(id, 1, GETPID) == getpid());
	SHOW(semctl(id, 0, IPC_STAT, &status));
	SHOW(status.sem_nsems);
	SHOW(status.sem_otime > 0);
	SHOW(semctl(id, 0, IPC_RMID));
	SHOW(change(id, 0, 1, 0));
}

static void semaphore_waits(void) {
	int id = MUST(semget(IPC_PRIVATE, 1, 0600));
	pid_t child = CHILD(_exit(change(id, 0, -2, SEM_UNDO)));
	UNTIL(semctl(id, 0, GETNCNT) == 1);
	MUST(change(id, 0, 3, 0));
	SHOW(await(child, 0));
	SHOW(semctl(id, 0, GETVAL));

	child = CHILD(_exit(change(id, 0, 0, 0)));
	UNTIL(semctl(id, 0, GETZCNT) == 1);
	MUST(change(id, 0, -3, 0)); // a moment at zero is enough
	MUST(change(id, 0, 1, 0));
	SHOW(await(child, 0));

	handle(SIGALRM, record, SA_RESTART);
	tick(1000);
	SHOW(change(id, 0, -5, 0));
	tick(0);
	SHOW(semctl(id, 0, GETNCNT));
	child = CHILD(SHOW(change(id, 0, -5, 0)));
	UNTIL(semctl(id, 0, GETNCNT) == 1);
	MUST(semctl(id, 0, IPC_RMID));
	await(child, 0);
}

const struct test_case ipc_cases[] = {
	CASE(segment_keys), CASE(segment_mappings), CASE(semaphore_values), CASE(semaphore_waits), {},
};
