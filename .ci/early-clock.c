/* Lets libfaketime work with jemalloc. While jemalloc initializes, it calls two functions that
   libfaketime replaces, and libfaketime allocates memory at its first call, which deadlocks. This
   library is loaded first, and bypasses libfaketime until the program's constructors run. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int (*faked_clock_gettime)(clockid_t, struct timespec *);

__attribute__((constructor)) static void start_faking(void) {
    faked_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    if (faked_clock_gettime) return faked_clock_gettime(clock, time);
    return syscall(SYS_clock_gettime, clock, time);
}

int pthread_cond_init(pthread_cond_t *condition, const pthread_condattr_t *attributes) {
    if (!attributes) {
        *condition = (pthread_cond_t)PTHREAD_COND_INITIALIZER;
        return 0;
    }
    __typeof__(pthread_cond_init) *faked = dlsym(RTLD_NEXT, "pthread_cond_init");
    return faked(condition, attributes);
}
