/* Shifts the wall clock of a running process by the number of seconds in the file STEP_FILE. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int (*next_clock_gettime)(clockid_t, struct timespec *);
static int step_file = -1;

__attribute__((constructor)) static void start(void) {
    next_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
    step_file = open(STEP_FILE, O_RDONLY | O_CLOEXEC);
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    /* jemalloc reads the clock before the constructor has run. */
    if (!next_clock_gettime) return syscall(SYS_clock_gettime, clock, time);
    int result = next_clock_gettime(clock, time);
    int64_t step_s;
    if (clock == CLOCK_REALTIME && pread(step_file, &step_s, sizeof step_s, 0) == sizeof step_s) {
        time->tv_sec += step_s;
    }
    return result;
}
