// Uses the clock, the standard streams or files, as its argument says.
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static double now(void) {
  struct timespec t;
  clock_gettime(CLOCK_MONOTONIC, &t);
  return t.tv_sec + t.tv_nsec / 1e9;
}

int main(int argc, char **argv) {
  const char *mode = argc > 1 ? argv[1] : "";
  if (!strcmp(mode, "seconds")) {
    srand(time(0));
    printf("%d\n", rand());
  } else if (!strcmp(mode, "nanoseconds")) {
    struct timespec t;
    clock_gettime(CLOCK_REALTIME, &t);
    srand(t.tv_sec ^ t.tv_nsec);
    printf("%d\n", rand());
  } else if (!strcmp(mode, "budget")) {
    long rounds = 0;
    for (double start = now(); now() - start < 1;) rounds++;
    printf("%ld\n", rounds);
  } else if (!strcmp(mode, "reopen")) {
    puts("header");
    fflush(stdout);
    fputs("body\n", fopen("/dev/stdout", "w"));
  } else if (!strcmp(mode, "seek")) {
    puts("count=?");
    if (fseek(stdout, 6, SEEK_SET) == 0) putchar('3');
  } else if (!strcmp(mode, "files")) {
    char bytes[16];
    printf("%zd\n", write(open("file", O_RDONLY | O_CREAT, 0600), "x", 1));
    printf("%zd\n", read(open("/dev/urandom", O_RDONLY), bytes, sizeof bytes));
    printf("%zd\n", write(open("/dev/full", O_WRONLY), "x", 1));
    printf("%d\n", access("file", R_OK | W_OK));
  } else {
    return 2;
  }
}
