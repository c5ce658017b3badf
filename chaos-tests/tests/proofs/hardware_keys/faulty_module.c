/* A PKCS#11 library that forwards to SoftHSM and injects faults.
 *
 * Each copy uses the files in its own folder: it reads softhsm2.conf and `fault`, and appends one
 * byte to `logins` for each login. The compiler's command line defines SOFTHSM, the library's path.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

typedef unsigned long word;
typedef unsigned char byte;

/* Positions in the function list of PKCS#11 2.40, and two of its return values. */
enum { INITIALIZE = 0, LOGIN = 18, SIGN = 43, FUNCTIONS = 68 };
enum { GENERAL_ERROR = 0x05, DEVICE_REMOVED = 0x32 };

struct function_list {
    byte version[2];
    void *functions[FUNCTIONS];
};

static struct function_list *real, own;

static void path_of(const char *name, char *path) {
    Dl_info self;
    dladdr(&own, &self);
    int folder = (int)(strrchr(self.dli_fname, '/') - self.dli_fname);
    snprintf(path, PATH_MAX, "%.*s/%s", folder, self.dli_fname, name);
}

static int has_fault(const char *fault) {
    char path[PATH_MAX], text[16] = "";
    path_of("fault", path);
    FILE *file = fopen(path, "r");
    if (!file) return 0;
    int found = fgets(text, sizeof text, file) && strcmp(text, fault) == 0;
    fclose(file);
    return found;
}

/* A call that hangs never returns, even after the fault is removed. */
static void hang_if_requested(void) {
    if (has_fault("hang"))
        for (;;) pause();
}

static word initialize(void *arguments) {
    char path[PATH_MAX];
    hang_if_requested();
    path_of("softhsm2.conf", path);
    setenv("SOFTHSM2_CONF", path, 1);
    return ((word (*)(void *))real->functions[INITIALIZE])(arguments);
}

static word login(word session, word user, byte *pin, word length) {
    char path[PATH_MAX];
    path_of("logins", path);
    FILE *file = fopen(path, "a");
    if (!file) return GENERAL_ERROR;
    fputc('.', file);
    fclose(file);
    return ((word (*)(word, word, byte *, word))real->functions[LOGIN])(session, user, pin, length);
}

static word sign(word session, byte *data, word size, byte *signature, word *length) {
    hang_if_requested();
    if (has_fault("crash")) raise(SIGKILL);
    if (has_fault("removed")) return DEVICE_REMOVED;
    if (signature && has_fault("slow")) sleep(2);
    word (*forward)(word, byte *, word, byte *, word *) = real->functions[SIGN];
    word result = forward(session, data, size, signature, length);
    if (signature && has_fault("corrupt")) signature[0] ^= 1;
    return result;
}

word C_GetFunctionList(struct function_list **list) {
    void *softhsm = dlopen(SOFTHSM, RTLD_NOW);
    word (*get_list)(struct function_list **) = softhsm ? dlsym(softhsm, "C_GetFunctionList") : NULL;
    if (!get_list || get_list(&real) != 0) return GENERAL_ERROR;
    own = *real;
    own.functions[INITIALIZE] = initialize;
    own.functions[LOGIN] = login;
    own.functions[SIGN] = sign;
    *list = &own;
    return 0;
}
