// These cases need root.
#include "conformance.h"
#include <grp.h>
#include <sys/stat.h>

static void become(uid_t real, uid_t effective, gid_t group) {
	MUST(setresuid(0, 0, 0));
	MUST(setresgid(group, group, 0));
	MUST(setresuid(real, effective, 0));
}

static long attributes(const char *name) {
	struct stat s;
	return stat(name, &s) == -1 ? -1 : (long)s.st_mode * 100 + s.st_uid * 10 + s.st_gid;
}

static long try_open(const char *name, int flags, mode_t mode) {
	int fd = open(name, flags, mode);
	return fd == -1 ? -1 : close(fd);
}

static long random_call(unsigned *seed) {
	static const char *names[] = {"a", "b", "d", "e", "d/a", "d/b", "e/a", "d/a/a"};
	const int flags[] = {O_RDONLY, O_WRONLY, O_RDWR, O_RDONLY | O_TRUNC, O_RDONLY | O_NOATIME, O_PATH};
	const char *name = names[rand_r(seed) % 8], *other = names[rand_r(seed) % 8];
	int choice = rand_r(seed), mode = (rand_r(seed) | rand_r(seed)) & 03777;
	switch (rand_r(seed) % 13) {
	case 0: return try_open(name, O_CREAT | O_EXCL | O_WRONLY, mode & 0777);
	case 1: return mkdir(name, mode);
	case 2: return try_open(name, flags[choice % 6], 0);
	case 3: return unlink(name);
	case 4: return rmdir(name);
	case 5: return rename(name, other);
	case 6: return chmod(name, mode);
	case 7: return chown(name, choice % 4 - 1, choice / 4 % 5 - 1);
	case 8: return access(name, choice % 8);
	case 9: return faccessat(AT_FDCWD, name, choice % 8, AT_EACCESS);
	case 10: return truncate(name, 1);
	case 11: return utimensat(AT_FDCWD, name, choice % 2 ? NULL : (struct timespec[2]){{1}, {2}}, 0);
	default: return attributes(name);
	}
}

// random_users makes seeded calls as root and as two other users.
static void random_users(void) {
	umask(0);
	MUST(setgroups(1, (gid_t[]){3}));
	for (unsigned round = 0; round < 20; round++) {
		char dir[20];
		sprintf(dir, "round%u", round);
		become(0, 0, 0);
		MUST(mkdir(dir, round % 2 ? 01777 : 0777));
		MUST(chdir(dir));
		MUST(mkdir("d", 0777));
		MUST(chmod("d", 02777));
		for (unsigned seed = round, i = 0; i < 150; i++) {
			int who = rand_r(&seed);
			become(who % 3, who / 3 % 3, who / 9 % 3);
			SHOW(random_call(&seed));
		}
		become(0, 0, 0);
		MUST(chdir(".."));
	}
}

static int directory_starts_with(const char *prefix, int whole) {
	char name[4096];
	MUST(syscall(SYS_getcwd, name, sizeof name));
	return strncmp(name, prefix, strlen(prefix) + whole) == 0;
}

static void changed_root(void) {
	umask(0);
	MUST(mkdir("jail", 0755));
	MUST(mkdir("jail/inner", 0751));
	MUST(try_open("jail/file", O_CREAT, 0640));
	MUST(try_open("outside", O_CREAT, 0600));
	MUST(symlink("/file", "jail/inner/link"));
	int outer = MUST(open(".", O_RDONLY));
	SHOW(chroot("absent"));
	SHOW(chroot("outside"));
	await(CHILD(MUST(chmod(".", 0755)); become(1, 1, 1); SHOW(chroot("jail"))), 0);
	SHOW(chroot("jail"));
	SHOW(directory_starts_with("(unreachable)/", 0));
	SHOW(attributes("outside"));
	SHOW(attributes("/outside"));
	SHOW(attributes("/proc/self"));
	MUST(chdir("/inner"));
	SHOW(directory_starts_with("/inner", 1));
	SHOW(attributes("link"));
	SHOW(attributes("../../../file"));
	SHOW(attributes("/../outside"));
	SHOW(faccessat(outer, "outside", F_OK, 0));
	SHOW(execl("/bin/sh", "sh", NULL));
	await(CHILD(SHOW(attributes("/file")); SHOW(chroot(".")); SHOW(directory_starts_with("/", 1))), 0);
	SHOW(try_open("/new", O_CREAT, 0600));
	SHOW(faccessat(outer, "jail/new", F_OK, 0));
}

const struct test_case permission_cases[] = {CASE(random_users), CASE(changed_root), {}};
