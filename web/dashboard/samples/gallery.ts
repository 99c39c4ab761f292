// Complete sample jobs, in the order shown to a newcomer: a quick picture first, then the most
// common uses.
import { fractal } from './fractal.ts';
import { patterns } from './patterns.ts';
import { penguins } from './penguins.ts';
import type { Sample } from './sample.ts';
import { sweep } from './sweep.ts';
import { trees } from './trees.ts';
import { weatherTable } from './weather-table.ts';
import { wordCount } from './word-count.ts';

export const gallery: readonly Sample[] = [
  fractal,
  weatherTable,
  sweep,
  patterns,
  trees,
  penguins,
  wordCount,
];
