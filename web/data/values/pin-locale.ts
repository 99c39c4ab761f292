// Gives a global scope a job's time zone and locale in place of the donor's, so that the same code
// and input give the same result everywhere and no job learns where its donor lives.
import type { LocalSettings } from '../../protocol/jobs/local-settings-types.ts';
import type { ZoneOffsets } from './zone-offsets.ts';

/** The globals that are patched. */
interface Scope {
  readonly Date: DateConstructor;
  readonly Intl: typeof Intl;
  readonly Number: NumberConstructor;
  readonly BigInt: BigIntConstructor;
  readonly String: StringConstructor;
  readonly Temporal?: object;
}

/**
 * Pins the time zone and locale of Date, Intl, Temporal and everything that depends on them to UTC
 * and American English, and returns a function that chooses others. Must be self-contained: an
 * embedding page sends this function's source to the Worker of its reduce step.
 */
export function pinLocaleAndTimeZone(
  scope: Scope,
  zoneOffsets: (timeZone: string) => ZoneOffsets,
): (settings: Partial<LocalSettings>) => void {
  type Locales = string | readonly string[] | undefined;
  type Options = Readonly<Record<string, unknown>> | undefined;
  type Method = (this: unknown, ...args: unknown[]) => unknown;
  type Service = (new (...args: unknown[]) => object) & {
    readonly supportedLocalesOf: (locales: Locales) => string[];
  };
  let [language, zone] = ['en-US', 'UTC'];
  let offsetAt = zoneOffsets(zone);
  /** Creating a formatter takes a hundred times as long as using it. */
  let formats: Record<string, readonly [locale: string, Intl.DateTimeFormat]> = {};
  const choose = ({ timeZone = 'UTC', locale = 'en-US' }: Partial<LocalSettings>) => {
    [language, zone, offsetAt, formats] = [locale, timeZone, zoneOffsets(timeZone), {}];
  };

  const put = (owner: object, name: string, value: unknown) =>
    Object.defineProperty(owner, name, {
      value,
      writable: true,
      enumerable: false,
      configurable: true,
    });
  const valuesOf = (owner: object) =>
    Object.getOwnPropertyNames(owner).map(
      (name) => [name, Reflect.getOwnPropertyDescriptor(owner, name)?.value as unknown] as const,
    );
  /** Wraps a method so that its arguments pass through `settled`. */
  const settle = (owner: object, name: string, settled: (...args: never[]) => unknown[]) => {
    const method = Reflect.get(owner, name) as Method | undefined;
    if (method === undefined) return;
    put(owner, name, function (this: unknown, ...args: never[]) {
      return Reflect.apply(method, this, settled(...args));
    });
  };
  /**
   * `made` shares the old class's prototype, so that objects created by the browser are instances
   * of it too.
   */
  const replace = (
    owner: object,
    name: string,
    old: { readonly prototype: object },
    made: object,
  ) => {
    Object.defineProperties(made, Object.getOwnPropertyDescriptors(old));
    put(old.prototype, 'constructor', made);
    put(owner, name, made);
  };

  // Locales: for an unsupported one the browser would fall back to the donor's.
  const supportedLocales = (locales: Locales, service: Service): Locales => {
    const wanted = locales === undefined ? language : locales;
    if (wanted === 'en-US' || service.supportedLocalesOf(wanted).length > 0) return wanted;
    if (locales !== undefined) return supportedLocales(undefined, service);
    // Many languages have formats, but no rules of their own for sorting or plurals.
    if (DateFormat.supportedLocalesOf(language).length > 0) return 'en-US';
    throw new RangeError(
      `The donor does not know the locale ${language}. Choose another with the option locale.`,
    );
  };
  /** Methods such as `localeCompare` run in tight loops, so the latest answer is kept. */
  const localesFor = (service: object) => {
    let [lastAsked, lastDefault, answer]: Locales[] = [];
    return (locales: Locales) => {
      if (typeof locales === 'object' || locales !== lastAsked || language !== lastDefault)
        [answer, lastAsked, lastDefault] = [
          supportedLocales(locales, service as Service),
          locales,
          language,
        ];
      return answer;
    };
  };
  const inZone = (options: Options): Options =>
    options?.['timeZone'] === undefined
      ? (Object.create(options ?? null, { timeZone: { value: zone } }) as Options)
      : options;
  const DateFormat = scope.Intl.DateTimeFormat;
  const dateLocales = localesFor(DateFormat);
  const numberLocales = localesFor(scope.Intl.NumberFormat);
  const textLocales = localesFor(scope.Intl.Collator);
  for (const [name, value] of valuesOf(scope.Intl)) {
    const old = value as Service;
    if (typeof value !== 'function' || !('supportedLocalesOf' in value)) continue;
    const ownLocales = localesFor(old);
    const made = function (locales: Locales, options: Options): object {
      return Reflect.construct(
        old,
        [ownLocales(locales), value === DateFormat ? inZone(options) : options],
        new.target ?? old,
      ) as object;
    };
    replace(scope.Intl, name, old, made);
  }
  for (const { prototype } of [scope.Number, scope.BigInt])
    settle(prototype, 'toLocaleString', (locales: Locales, options) => [
      numberLocales(locales),
      options,
    ]);
  settle(scope.String.prototype, 'localeCompare', (that, locales: Locales, options) => [
    that,
    textLocales(locales),
    options,
  ]);
  for (const name of ['toLocaleUpperCase', 'toLocaleLowerCase'])
    settle(scope.String.prototype, name, (locales: Locales) => [textLocales(locales)]);

  // Dates: local time is computed by the UTC methods, on a date that is shifted by the offset.
  const OldDate = scope.Date;
  const dates = OldDate.prototype;
  const { getTime, setTime, toUTCString } = dates;
  const dayMs = 86_400_000;
  const shifted = (date: Date) => {
    const time = getTime.call(date);
    return new OldDate(time + offsetAt(time));
  };
  /** A local time that is skipped or repeated has the offset from before the change (ECMA-262). */
  const fromLocal = (local: number) => {
    const [before, after] = [offsetAt(local - dayMs), offsetAt(local + dayMs)];
    const isAfter =
      before !== after && offsetAt(local - before) !== before && offsetAt(local - after) === after;
    return local - (isAfter ? after : before);
  };
  for (const [name] of valuesOf(dates)) {
    const inUtc = Reflect.get(dates, name.replace(/^[gs]et/, '$&UTC')) as Method | undefined;
    if (inUtc === undefined) continue;
    if (name.startsWith('get'))
      put(dates, name, function (this: Date) {
        return inUtc.call(zone === 'UTC' ? this : shifted(this));
      });
    if (name.startsWith('set'))
      put(dates, name, function (this: Date, ...args: unknown[]) {
        if (zone === 'UTC') return inUtc.apply(this, args);
        return setTime.call(this, fromLocal(inUtc.apply(shifted(this), args) as number));
      });
  }
  const { getFullYear, setFullYear } = dates;
  const cachedFormat = (name: string, locale: string, options: Intl.DateTimeFormatOptions) => {
    if (formats[name]?.[0] !== locale)
      formats[name] = [locale, new DateFormat(locale, { ...options, timeZone: zone })];
    return formats[name][1];
  };
  const minutesAhead = (date: Date) => Math.trunc(offsetAt(getTime.call(date)) / 60_000);
  const zoneNameAt = (time: Date | number) =>
    cachedFormat('zoneName', DateFormat.supportedLocalesOf(language)[0] ?? 'en-US', {
      timeZoneName: 'long',
    })
      .formatToParts(time)
      .find(({ type }) => type === 'timeZoneName')!.value;
  const zoneSuffix = (date: Date) => {
    if (zone === 'UTC' && language === 'en-US') return 'GMT+0000 (Coordinated Universal Time)';
    const minutes = minutesAhead(date);
    const digits = 100 * Math.trunc(Math.abs(minutes) / 60) + (Math.abs(minutes) % 60);
    const offset = `${minutes < 0 ? '-' : '+'}${String(digits).padStart(4, '0')}`;
    return `GMT${offset} (${/^[+-]/.test(zone) ? `GMT${zone}` : zoneNameAt(date)})`;
  };
  const formatLocal = (
    date: Date,
    arrange: (weekday: string, day: string, month: string, year: string, time: string) => string,
  ) => {
    const text = toUTCString.call(shifted(date));
    const [weekday, day, month, year, time] = text.split(/,? /) as [
      string,
      string,
      string,
      string,
      string,
    ];
    return time === undefined ? text : arrange(weekday, day, month, year, time);
  };
  const methods: Readonly<Record<string, (this: Date, ...args: never[]) => unknown>> &
    ThisType<Date> = {
    getTimezoneOffset() {
      // Negation would give -0 for UTC.
      return Number.isNaN(getTime.call(this)) ? Number.NaN : 0 - minutesAhead(this);
    },
    getYear() {
      return getFullYear.call(this) - 1900;
    },
    setYear(year: number) {
      return setFullYear.call(this, year >= 0 && year <= 99 ? 1900 + Math.trunc(year) : year);
    },
    toString() {
      return formatLocal(
        this,
        (weekday, day, month, year, time) =>
          `${weekday} ${month} ${day} ${year} ${time} ${zoneSuffix(this)}`,
      );
    },
    toDateString() {
      return formatLocal(this, (weekday, day, month, year) => `${weekday} ${month} ${day} ${year}`);
    },
    toTimeString() {
      return formatLocal(
        this,
        (_weekday, _day, _month, _year, time) => `${time} ${zoneSuffix(this)}`,
      );
    },
  };
  for (const [name, method] of Object.entries(methods)) put(dates, name, method);

  const day = { year: 'numeric', month: 'numeric', day: 'numeric' } as const;
  const time = { hour: 'numeric', minute: 'numeric', second: 'numeric' } as const;
  for (const [name, parts] of [
    ['toLocaleString', { ...day, ...time }],
    ['toLocaleDateString', day],
    ['toLocaleTimeString', time],
  ] as const) {
    const method = dates[name] as Method;
    put(dates, name, function (this: Date, locales: Locales, options: Options) {
      const settled = dateLocales(locales);
      if (options !== undefined || typeof settled !== 'string' || Number.isNaN(getTime.call(this)))
        return Reflect.apply(method, this, [settled, inZone(options)]);
      return cachedFormat(name, settled, parts).format(this);
    });
  }

  const withoutComments = (text: string): string => {
    const shorter = text.replaceAll(/\([^()]*\)/g, ' ');
    return shorter === text ? text : withoutComments(shorter);
  };
  /** A string without a zone is local time, unless it is only a day in ISO format. */
  const parse = (given: string): number => {
    // The browser stops at a NUL, and skips text in parentheses. Neither may hide an appended zone.
    let text = given.split('\0', 1)[0]!;
    if (/^(?:[+-]\d\d)?\d{4}(?:-(?:0[1-9]|1[0-2])(?:-(?:0[1-9]|[12]\d|3[01]))?)?$/.test(text))
      return OldDate.parse(text);
    text += ')'.repeat(withoutComments(text).split('(').length - 1);
    const namesZone =
      /\d(?:.*[^a-z])?(?:z|utc?|gmt|[ecmp][sd]t)(?![a-z])|:[\d.,]+(?:\s?[ap]m)?[+-]\d|:\d.*[^\da-z][+-]\d/is;
    if (namesZone.test(withoutComments(text))) return OldDate.parse(text);
    const local = OldDate.parse(`${text}${/\dT\d/i.test(withoutComments(text)) ? 'Z' : ' UTC'}`);
    return getTime.call(new OldDate(fromLocal(local)));
  };
  /** Coerces the argument as `new Date(value)` does. */
  const timeIn = (value: unknown): unknown => {
    if (typeof value === 'string') return parse(value);
    if (typeof value !== 'object' || value === null) return value;
    if (value instanceof OldDate) return getTime.call(value);
    const primitive =
      (value as { [Symbol.toPrimitive]?: (hint: string) => unknown })[Symbol.toPrimitive]?.(
        'default',
      ) ?? value.valueOf();
    return timeIn(typeof primitive === 'object' ? String(value) : primitive);
  };
  const NewDate = function (...args: readonly unknown[]): unknown {
    if (new.target === undefined) return new OldDate(OldDate.now()).toString();
    const at =
      args.length === 0
        ? OldDate.now()
        : args.length === 1
          ? timeIn(args[0])
          : fromLocal(OldDate.UTC(...(args as [number, number])));
    // Reflect takes ten times as long.
    return new.target === NewDate
      ? new OldDate(at as number)
      : Reflect.construct(OldDate, [at], new.target);
  };
  replace(scope, 'Date', OldDate, NewDate);
  put(NewDate, 'parse', (text: unknown) => parse(String(text)));

  // Temporal
  const { Now, ...classes } = Object.fromEntries(valuesOf(scope.Temporal ?? {})) as Record<
    string,
    object
  >;
  if (Now === undefined) return choose;
  for (const [name] of valuesOf(Now))
    if (name.endsWith('ISO')) settle(Now, name, (args: unknown = zone) => [args]);
  put(Now, 'timeZoneId', () => zone);
  for (const [name, value] of Object.entries(classes)) {
    if (typeof value !== 'function') continue;
    settle(value.prototype as object, 'toLocaleString', (locales: Locales, options: Options) => [
      dateLocales(locales),
      name === 'Instant' ? inZone(options) : options,
    ]);
  }
  return choose;
}
