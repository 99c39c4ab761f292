// Stubs for what WASI lacks, for programs that only link to it: processes, alarms, file owners.
#include <errno.h>
#include <stdio.h>

FILE *popen(const char *command, const char *mode) { return errno = ENOSYS, NULL; }
int pclose(FILE *file) { return -1; }
int system(const char *command) { return -1; }
unsigned alarm(unsigned seconds) { return 0; }
int chmod(const char *path, unsigned mode) { return 0; }
int fchmod(int fd, unsigned mode) { return 0; }
int chown(const char *path, unsigned owner, unsigned group) { return 0; }
int fchown(int fd, unsigned owner, unsigned group) { return 0; }
unsigned geteuid(void) { return 0; }
unsigned umask(unsigned mask) { return 0; }
