/* Works around two problems of libfaketime. This library must be loaded before it.

   While jemalloc initializes, it calls two functions that libfaketime replaces. libfaketime
   allocates memory at its first call, which deadlocks. So these calls bypass libfaketime until the
   program's constructors run.

   libfaketime names a semaphore after a process id, and leaves it behind when that process is
   killed. A later process with the same id can then exit at its start. A constant offset of the
   clock needs no semaphore, and libfaketime works without one if `sem_open` fails. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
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

/* None of the project's programs uses a named semaphore. */
sem_t *sem_open(const char *name, int flags, ...) {
    errno = ENOSYS;
    return SEM_FAILED;
}
