// A guest for the tests of the tracer. Its first argument selects a case.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define PAGE ((long)getpagesize())
enum { MIB = 1 << 20, RW = PROT_READ | PROT_WRITE, PRIVATE = MAP_PRIVATE | MAP_ANONYMOUS };

static char **args;

static void show(const char *what, long result) { printf("%s: %s\n", what, result == -1 ? strerrorname_np(errno) : "ok"); }

static sigjmp_buf recovery;
static void recover(int signal) { siglongjmp(recovery, signal); }

// touch reads or writes a byte, and returns the signal that this raises, or 0.
static int touch(volatile char *address, int writes) {
	signal(SIGSEGV, recover);
	signal(SIGBUS, recover);
	int raised = sigsetjmp(recovery, 1);
	if (!raised) {
		char byte = *address;
		if (writes) *address = byte;
	}
	return raised;
}

#ifdef __x86_64__
#include <cpuid.h>
enum { LARGEST_PAGE = 4096 };
#else
enum { LARGEST_PAGE = 65536 };
#endif

// lab's pages are next to the vDSO.
static char *lab_page(int before_vdso) { return (char *)getauxval(AT_SYSINFO_EHDR) - before_vdso * LARGEST_PAGE; }
enum { STUB = 1, CLOCK, CONTROL };

// outside tries the port, the Unix socket and the folder that the test has made on the real machine.
static void outside(void) {
	struct sockaddr_in tcp = {AF_INET, htons(atoi(args[0])), {htonl(INADDR_LOOPBACK)}};
	show("tcp", connect(socket(AF_INET, SOCK_STREAM, 0), (void *)&tcp, sizeof tcp));
	struct sockaddr_un local = {AF_UNIX};
	snprintf(local.sun_path, sizeof local.sun_path, "%s/given/socket", args[1]);
	printf("unix: %d\n", connect(socket(AF_UNIX, SOCK_STREAM, 0), (void *)&local, sizeof local));
	chdir(args[1]);
	show("hidden", open("hidden", O_RDONLY));
	show("link", open("given/link", O_RDONLY));
	show("parent", open("given/../hidden", O_RDONLY));
	int fd = open("given/file", O_RDWR);
	show("write", write(fd, "GUEST", 5));
	char *mapped = mmap(0, PAGE, RW, MAP_SHARED, fd, 0);
	mapped[0] = 'Q';
	show("create", creat("given/new", 0666));
	show("signal", kill(atoi(args[2]), 0));
}

// stub tries to change lab's pages, and to make real calls with the stub's code.
static void stub(void) {
	for (int i = STUB; i <= CONTROL; i++) {
		char *page = lab_page(i), *mine = mmap(0, PAGE, RW, PRIVATE, -1, 0);
		int allowed = mprotect(page, PAGE, RW | PROT_EXEC) == 0;
		allowed += mmap(page, PAGE, RW, PRIVATE | MAP_FIXED, -1, 0) != MAP_FAILED;
		allowed += mremap(page, PAGE, 64 * PAGE, MREMAP_MAYMOVE) != MAP_FAILED;
		allowed += mremap(mine, PAGE, PAGE, MREMAP_MAYMOVE | MREMAP_FIXED, page) != MAP_FAILED;
		allowed += madvise(page, PAGE, MADV_DONTFORK) == 0;
		munmap(page, PAGE);
		printf("page %d: allowed %d, read %d, write %d\n", i, allowed, touch(page, 0), touch(page, 1));
	}
	// The stub would map the real file 1 in this way. In the simulation, that descriptor is standard output.
	long call[7] = {SYS_mmap, 0x10000000, PAGE, PROT_READ, MAP_PRIVATE | MAP_FIXED, 1, 0};
	signal(SIGTRAP, recover);
	char *entry = lab_page(STUB) + 0x100;
#ifdef __x86_64__
	if (!sigsetjmp(recovery, 1)) __asm__ volatile("mov $1, %%ebp; jmp *%1" : : "b"(call), "a"(entry) : "memory");
#else
	if (!sigsetjmp(recovery, 1)) __asm__ volatile("mov x19, %0; mov x20, 1; br %1" : : "r"(call), "r"(entry) : "x19", "x20", "memory");
#endif
	printf("stub's mapping: %d\n", touch((char *)call[1], 0));
	show("x32", syscall(0x40000000 | SYS_getpid));
}

static void clock_page(void) {
	volatile long *page = (long *)lab_page(CLOCK);
	struct timespec before, after;
	syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &before);
	page[0] = page[2] = 1L << 62;
	getppid();
	page[0] = -(1L << 62);
	syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &after);
	long elapsed = (after.tv_sec - before.tv_sec) * 1000000000 + after.tv_nsec - before.tv_nsec;
	printf("clock is sound: %d\n", elapsed > 0 && elapsed < 1000000);
}

// neighbours reads beyond the end of each kind of mapping, where the real files have the data of others.
static void neighbours(void) {
	int fd = open("/proc/self/exe", O_RDONLY);
	long size = (lseek(fd, 0, SEEK_END) + PAGE - 1) / PAGE * PAGE;
	char *file = mmap(0, size + MIB, PROT_READ, MAP_PRIVATE, fd, 0);
	printf("file: %d %d\n", touch(file + size - 1, 0), touch(file + size, 0));
	printf("offset: %d\n", touch(mmap(0, PAGE, PROT_READ, MAP_PRIVATE, fd, size), 0));
	file = mremap(mmap(0, PAGE, PROT_READ, MAP_PRIVATE, fd, 0), PAGE, size + MIB, MREMAP_MAYMOVE);
	printf("grown file: %d %d\n", touch(file + size - 1, 0), touch(file + size, 0));
	char *kinds[] = {mmap(0, PAGE, RW, MAP_SHARED | MAP_ANONYMOUS, -1, 0), shmat(shmget(IPC_PRIVATE, PAGE, 0600), 0, 0)};
	for (int i = 0; i < 2; i++) {
		char *grown = mremap(kinds[i], PAGE, 2L << 40, MREMAP_MAYMOVE);
		printf("grown memory %d: %d %d %d\n", i, touch(grown, 1), touch(grown + PAGE, 0), touch(grown + (1L << 40), 0));
	}
}

// advice extends two regions that a child must not inherit, and reads the new pages in a child.
static void advice(void) {
	char *absent = mmap(0, PAGE, RW, PRIVATE, -1, 0), *wiped = mmap(0, PAGE, RW, PRIVATE, -1, 0);
	madvise(absent, PAGE, MADV_DONTFORK);
	madvise(wiped, PAGE, MADV_WIPEONFORK);
	absent = mremap(absent, PAGE, 2 * PAGE, MREMAP_MAYMOVE);
	wiped = mremap(wiped, PAGE, 2 * PAGE, MREMAP_MAYMOVE);
	wiped[PAGE] = 1;
	if (fork()) wait(0);
	else printf("absent: %d, wiped: %d\n", touch(absent + PAGE, 0), wiped[PAGE]);
}

static const char constant[] = "original";

// overwrite prints a constant of its executable, and then changes it in every way that mappings offer.
static void overwrite(void) {
	printf("constant: %c\n", *(volatile const char *)constant);
	mprotect((void *)((long)constant & -PAGE), PAGE, RW | PROT_EXEC);
	*(volatile char *)constant = 'X';
	char *shared = mmap(0, PAGE, PROT_READ, MAP_SHARED, open("/proc/self/exe", O_RDONLY), 0);
	show("shared", mprotect(shared, PAGE, RW));
}

static void vsyscall(void) { printf("real time %ld\n", ((long (*)(long *))0xffffffffff600400)(0)); }

static void int80(void) {
	long result = 20; // getpid
#ifdef __x86_64__
	__asm__ volatile("int $0x80" : "+a"(result));
#endif
	printf("real pid %ld\n", result);
}

// fill touches args[1] MiB of private or shared memory in each of args[2] processes, and then makes many calls.
static void fill(void) {
	long size = atol(args[1]) * MIB;
	int flags = MAP_ANONYMOUS | (strcmp(args[0], "shared") ? MAP_PRIVATE : MAP_SHARED), inherited = !strcmp(args[0], "inherited");
	char *memory = inherited ? memset(mmap(0, size, RW, flags, -1, 0), 1, size) : 0;
	int child = 0;
	for (int i = 1; i < atoi(args[2]) && !child; i++) child = !fork();
	if (!memory) memset(mmap(0, size, RW, flags, -1, 0), 1, size);
	if (child) pause();
	sleep(1);
	for (int i = 0; i < 2100; i++) getppid();
}

// hoard makes the kernel keep records of the kind args[0] for each of 40 children, which touch few pages.
static void hoard(void) {
	static char text[100000];
	memset(text, 'x', sizeof text - 1);
	for (int i = 0; i < 4000 && !strcmp(args[0], "mappings"); i++) mmap(0, PAGE, i % 2, PRIVATE, -1, 0);
	for (int i = 0; i < 40; i++) {
		if (fork()) continue;
		if (!strcmp(args[0], "arguments")) execl("/guest", "guest", text, text, text, text, text, text, text, text, text, NULL);
		for (int j = 1; j < 100 && !strcmp(args[0], "handlers"); j++) alloca(64), touch(0, 0);
		pause();
	}
	sleep(1);
	for (int i = 0; i < 12000; i++) getppid();
}

static void grow(void) {
	for (volatile char *memory = mmap(0, 2000L * MIB, RW, PRIVATE, -1, 0);; memory += PAGE) *memory = 1;
}

static void *rest(void *unused) { return pause(), unused; }

static void threads(void) {
	for (pthread_t id; !pthread_create(&id, 0, rest, 0);) {}
}

static void zombies(void) {
	for (;;) if (!vfork()) _exit(0);
}

static void yield(void) {
	long calls = 0;
	for (time_t end = time(0) + 3; time(0) < end; calls++) sched_yield();
	printf("fewer than 10000 calls: %d\n", calls < 10000);
}

static void objects(void) {
	if (fork()) pause();
	for (;;) mmap(0, PAGE, RW, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
}

// remap maps the same 4 MiB as code many times, with a write before each mapping.
static void remap(void) {
	int fd = open("/file", O_RDWR | O_CREAT, 0700);
	ftruncate(fd, 4 * MIB);
	for (int i = 0; i < 20; i++) pwrite(fd, "x", 1, 0), show("map", (long)mmap(0, PAGE, PROT_EXEC, MAP_PRIVATE, fd, 0));
	pause();
}

static void mappings(void) {
	for (int i = 0;; i++) mmap((char *)0x10000000 + 2L * i * PAGE, PAGE, RW, PRIVATE | MAP_FIXED, -1, 0);
}

// addresses prints addresses, and exercises mremap on a region that Linux keeps in several parts.
static void addresses(void) {
	char *first = mmap(0, 3 * PAGE, RW, PRIVATE, -1, 0), *other = mmap(0, 2 * PAGE, RW, PRIVATE, -1, 0);
	first[0] = 'a', first[2 * PAGE] = 'c', other[0] = 'b';
	mremap(other, PAGE, PAGE, MREMAP_MAYMOVE | MREMAP_FIXED, first + PAGE);
	char *moved = mremap(first, 3 * PAGE, MIB, MREMAP_MAYMOVE);
	printf("moved: %c%c%c%d, old: %d\n", moved[0], moved[PAGE], moved[2 * PAGE], moved[MIB - 1], touch(first, 0));
	printf("%p %p %p\n", (void *)&first, (void *)moved, sbrk(0));
	char line[256];
	for (FILE *maps = fopen("/proc/self/maps", "r"); fgets(line, sizeof line, maps);) fputs(line, stdout);
}

#ifdef __x86_64__
// This function has no unwind table. The table after it has the bytes of cpuid and rdtsc, and must not be patched.
__asm__(".text; ret\n"
	"counter: test %edi, %edi; jz 1f; ud2; 1: rdtsc; shl $32, %rdx; or %rdx, %rax; ret\n"
	"table: .byte 0x0f, 0xa2, 0x0f, 0x31, 0xc3");
long counter(int);
extern const unsigned char table[];

static void cpu(void) {
	unsigned a, b, c, d;
	unsigned long random;
	__cpuid(1, a, b, c, d);
	__asm__ volatile("rdrand %0" : "=r"(random));
	struct timespec now;
	long ticks = counter(0);
	clock_gettime(CLOCK_MONOTONIC, &now);
	printf("model %x, counter follows the clock %d, table %x %x\n", a, ticks / 2000000000 == now.tv_sec, table[0], table[2]);
	printf("random %lx\n", random);
}

static void clear_vectors(int signal) { __asm__ volatile("vzeroall"); }
static void *keep_clearing(void *unused) { for (;; usleep(100)) clear_vectors(0); }

// avx reports the level of the processor, and whether a whole AVX register survives a handler, another thread and xsave.
static void avx(void) {
	printf("v3: %d\n", !!__builtin_cpu_supports("x86-64-v3"));
	if (!__builtin_cpu_supports("avx2")) return;
	static unsigned char area[4096] __attribute__((aligned(64)));
	long in[4] = {1, 2, 3, 4}, out[4], pause[2] = {0, 10000000};
	pthread_t id;
	pthread_create(&id, 0, keep_clearing, 0);
	signal(SIGUSR1, clear_vectors);
#define ACROSS(name, code, rax, rdi, rsi) \
	__asm__ volatile("vmovdqu %1, %%ymm9; mov %2, %%eax; xor %%edx, %%edx;" code "; vmovdqu %%ymm9, %0" : "=m"(out) \
		: "m"(in), "i"(rax), "D"(rdi), "S"(rsi) : "rax", "rcx", "rdx", "r11", "xmm9", "memory"); \
	printf(name ": %d\n", !memcmp(in, out, sizeof in))
	ACROSS("handler", "syscall", SYS_tkill, gettid(), SIGUSR1);
	ACROSS("thread", "syscall", SYS_nanosleep, pause, 0L);
	ACROSS("indexed", "mov %%rsi, %%r11; xsave64 -64(%%rdi,%%r11,8); vzeroall; xrstor64 (%%rdi)", 6, area, 8L);
	unsigned enabled;
	memset(area, 0, sizeof area);
	__asm__ volatile("vzeroall; xsave %0" : "+m"(area) : "a"(0xee), "d"(0));
	__asm__ volatile("xgetbv" : "=a"(enabled) : "c"(0) : "rdx");
	printf("enabled %x, in use %x\n", enabled, area[512]);
}
#else
static void avx(void) {}

// The table has the bytes of an instruction that reads the counter, and must not be patched.
static const unsigned table[] = {0xd53be040};

#define READ(name) ({ unsigned long value; __asm__ volatile("mrs %0, " name : "=r"(value) : : "cc"); value; })

static void cpu(void) {
	struct timespec now;
	sleep(3);
	long seconds = READ("cntvct_el0") / READ("cntfrq_el0");
	clock_gettime(CLOCK_MONOTONIC, &now);
	printf("model %lx, counter follows the clock %d, table %x\n", READ("midr_el1"), seconds == now.tv_sec, *(volatile unsigned *)table);
	register long pointer __asm__("x17") = 0x1000;
	__asm__ volatile("hint 8" : "+r"(pointer)); // pacia1716
	printf("signed %lx, random %lx\n", pointer, READ("s3_3_c2_c4_0"));
}
#endif

static void overwrite_registers(int signal) {
#ifdef __x86_64__
	__asm__ volatile("xor %%r8d, %%r8d; pxor %%xmm1, %%xmm1" : : : "r8", "xmm1");
#else
	__asm__ volatile("mov x7, 0; movi d1, 0" : : : "x7", "d1");
#endif
}

// keeps_registers makes a system call, and reports whether an integer and a vector register have kept their values.
static int keeps_registers(long number, long first, long second) {
	long integer, vector;
#ifdef __x86_64__
	__asm__ volatile("mov $77, %%r8; movq %%r8, %%xmm1; xor %%edx, %%edx; syscall; mov %%r8, %1; movq %%xmm1, %2"
		: "+a"(number), "=r"(integer), "=r"(vector) : "D"(first), "S"(second) : "rcx", "rdx", "r8", "r11", "xmm1", "memory");
#else
	__asm__ volatile("mov x7, 77; fmov d1, x7; mov x8, %2; mov x0, %3; mov x1, %4; mov x2, 0; svc 0; mov %0, x7; fmov %1, d1"
		: "=r"(integer), "=r"(vector) : "r"(number), "r"(first), "r"(second) : "x0", "x1", "x2", "x7", "x8", "d1", "memory");
#endif
	return integer == 77 && vector == 77;
}

// registers makes the calls for which lab saves and restores registers.
static void registers(void) {
	int self = getpid();
	signal(SIGUSR1, overwrite_registers);
	printf("handler: %d\n", keeps_registers(SYS_kill, self, SIGUSR1));
	printf("stub: %d\n", keeps_registers(SYS_munmap, (long)mmap(0, PAGE, RW, PRIVATE, -1, 0), PAGE));
	int kept = keeps_registers(SYS_clone, SIGCHLD, 0);
	wait(0);
	printf("%s: %d\n", getpid() == self ? "parent" : "child", kept);
}

// auxv compares the kernel's copies of the auxiliary vector with the one on the stack, in a child.
static void auxv(void) {
	enum { GET_AUXV = 0x41555856 };
	if (fork() && wait(0)) return;
	char **stack = environ, file[1024], copy[1024] = {};
	while (*stack++) {}
	long n = read(open("/proc/self/auxv", O_RDONLY), file, sizeof file);
	printf("file: %d\n", n > 16 && !memcmp(file, stack, n));
	long size = syscall(SYS_prctl, GET_AUXV, copy, 16L, 0L, 0L);
	printf("prctl: %d\n", size >= n && !memcmp(copy, stack, 16) && !copy[16]);
}

static volatile int flag;
static void spin(void) { while (!flag) {} }
static void threaded_spin(void) { pthread_t id; pthread_create(&id, 0, rest, 0); sleep(2); spin(); }

static volatile int waiting, stage;
static volatile double rounds, zero;
static pthread_mutex_t stage_lock = PTHREAD_MUTEX_INITIALIZER;

static void *end_busy_wait(void *unused) {
	while (!waiting || !strcmp(args[0], "endless")) sched_yield();
	printf("stage: %d\n", stage);
	pthread_mutex_lock(&stage_lock);
	flag = 1;
	pthread_mutex_unlock(&stage_lock);
	return unused;
}

// busy_wait waits for a thread without a system call. With "counting", the loop changes only memory.
static void busy_wait(void) {
	pthread_t id;
	int counts = !strcmp(args[0], "counting");
	pthread_create(&id, 0, end_busy_wait, 0);
	for (waiting = 1; !flag;) {
		pthread_mutex_lock(&stage_lock);
		pthread_mutex_unlock(&stage_lock);
		for (stage = 0; stage < 100; stage++) {}
		if (counts) rounds++, zero += zero; // the second sum overwrites the register of the first
	}
	puts("the wait has ended");
}

static void crash(void) { *(volatile int *)args[0] = 1; }
static void unsupported(void) { show("call", syscall(SYS_acct, 0)); if (args[0]) abort(); }
static void outlive(void) { syscall(SYS_acct, 0); sleep(1); syscall(SYS_acct, 0); abort(); }
static void lease(void) { show("call", syscall(SYS_fcntl, 1, 1024, 0)); }

static void *take_turns(void *name) {
	for (int i = 0; i < 2000; i++) {
		if (i % 100 == 0) fputs(name, stdout);
		getppid();
	}
	return 0;
}

static void race(void) {
	pthread_t id;
	pthread_create(&id, 0, take_turns, "a");
	take_turns("b");
	pthread_join(id, 0);
	puts("");
}

// ticks prints the time from a child process.
static void ticks(void) {
	if (fork()) pause();
	for (;; usleep(100000)) printf("tick %ld\n", (long)time(0));
}

static void calls(void) {
	for (long n = atol(args[0]); n > 0; n--) getppid();
}

int main(int argc, char **argv) {
#define CASE(name) {#name, name}
	struct { const char *name; void (*run)(void); } cases[] = {
		CASE(outside), CASE(stub), CASE(clock_page), CASE(neighbours), CASE(overwrite), CASE(vsyscall), CASE(int80),
		CASE(fill), CASE(grow), CASE(threads), CASE(mappings), CASE(addresses), CASE(cpu), CASE(spin), CASE(crash),
		CASE(abort), CASE(unsupported), CASE(race), CASE(ticks), CASE(calls), CASE(zombies), CASE(yield),
		CASE(threaded_spin), CASE(objects), CASE(remap), CASE(advice), CASE(hoard), CASE(registers),
		CASE(outlive), CASE(lease), CASE(avx), CASE(auxv), CASE(busy_wait),
	};
	setlinebuf(stdout);
	args = argv + 2;
	for (size_t i = 0; argc > 1 && i < sizeof cases / sizeof *cases; i++) {
		if (!strcmp(argv[1], cases[i].name)) return cases[i].run(), 0;
	}
	return 64;
}
