// A stochastic SIR model: short loops with unpredictable branches.
export default function countCases(seed: number): number {
  let state = seed + 1;
  let cases = 0;
  for (let outbreak = 0; outbreak < 30_000; outbreak++) {
    let susceptible = 2000;
    for (let infected = 5; infected > 0;) {
      const odds = (1.8 * susceptible) / 2000;
      state = (Math.imul(state, 1664525) + 1013904223) | 0;
      if (((state >>> 0) / 2 ** 32) * (odds + 1) < odds) {
        susceptible--;
        infected++;
      } else infected--;
    }
    cases += 2000 - susceptible;
  }
  return cases;
}
