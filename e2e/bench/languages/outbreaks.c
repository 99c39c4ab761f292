// The model of outbreaks.ts, for the seed on the command line.
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

int main(int argc, char **argv) {
  if (argc != 2) return 2;
  uint32_t state = atoi(argv[1]) + 1;
  int cases = 0;
  for (int outbreak = 0; outbreak < 30000; outbreak++) {
    int susceptible = 2000;
    for (int infected = 5; infected > 0;) {
      double odds = 1.8 * susceptible / 2000;
      state = state * 1664525 + 1013904223;
      if (state / 4294967296.0 * (odds + 1) < odds) susceptible--, infected++;
      else infected--;
    }
    cases += 2000 - susceptible;
  }
  printf("%d\n", cases);
}
