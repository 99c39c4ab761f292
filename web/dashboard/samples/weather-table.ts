// Aggregates a table of daily weather by month.
import type { Sample } from './sample.ts';

const code = `interface Row {
  date: string;
  precipitation: number;
  temp_max: number;
  temp_min: number;
}

// One item is one row of the table: a day, by the names of its columns.
export default function readDay(day: Row) {
  const { date, precipitation: rain, temp_max: warmest, temp_min: coldest } = day;
  if (!/^\\d{4}-\\d\\d-\\d\\d$/.test(date) || ![rain, warmest, coldest].every(Number.isFinite)) {
    throw new Error('Not a day with date, precipitation, temp_max and temp_min: ' + JSON.stringify(day));
  }
  // Most crops grow above 10 °C only. Farmers add up by how much each day was warmer.
  const growth = Math.max(0, (warmest + coldest) / 2 - 10);
  return { year: date.slice(0, 4), month: Number(date.slice(5, 7)), rain, warmest, coldest, growth };
}
`;

const reduce = `type Day = { year: string; month: number; rain: number; warmest: number; coldest: number; growth: number };

const names = ['January', 'February', 'March', 'April', 'May', 'June', 'July', 'August', 'September', 'October', 'November', 'December'];
const sum = (numbers: number[]) => numbers.reduce((all, each) => all + each, 0);
const at = (numbers: number[], share: number) => numbers.toSorted((a, b) => a - b)[Math.round(share * (numbers.length - 1))];

// Given the answers of all days. A list of objects is shown as a table.
export default function byMonth(days: Day[]) {
  const years = new Set(days.map((day) => day.year)).size;
  const months = names.map((_, i) => days.filter((day) => day.month === i + 1)).filter((month) => month.length > 0);
  const band = (name: string, key: 'warmest' | 'coldest') => {
    const lists = months.map((month) => month.map((day) => day[key]));
    return { name, y: lists.map((list) => at(list, 0.5)), low: lists.map((list) => at(list, 0.1)), high: lists.map((list) => at(list, 0.9)) };
  };
  return {
    days: days.length,
    years,
    lines: {
      xLabel: 'month', yLabel: '°C, the middle eight days of ten', x: months.map((month) => month[0].month),
      series: [band('warmest of the day', 'warmest'), band('coldest of the day', 'coldest')],
    },
    byMonth: months.map((month) => ({
      month: names[month[0].month - 1],
      'usual high, °C': at(month.map((day) => day.warmest), 0.5),
      'usual low, °C': at(month.map((day) => day.coldest), 0.5),
      'rain, mm': Math.round(sum(month.map((day) => day.rain)) / years),
      'days with rain': Math.round(month.filter((day) => day.rain > 0).length / years),
      'degree days of growth': Math.round(sum(month.map((day) => day.growth)) / years),
    })),
  };
}
`;

export const weatherTable: Sample = {
  id: 'table',
  name: 'Table',
  about: 'Four years of weather, one row a day, summed up by month',
  picture: 'A table of twelve months, and the year as two bands of temperature',
  source: 'Daily weather of Seattle, 2012 to 2015: NOAA, a work of the United States government',
  code,
  reduce,
  args: null,
  input: {
    kind: 'file',
    path: '/samples/seattle-weather.csv',
    fileName: 'seattle-weather.csv',
    table: true,
  },
};
