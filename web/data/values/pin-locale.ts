// Pins a global scope to UTC and American English, whatever the donor's settings, so that the same
// code and input give the same result everywhere and no job learns where its donor lives.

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
 * Pins the time zone and locale of Date, Intl, Temporal and everything that depends on them. Must
 * be self-contained: an embedding page sends this function's source to the Worker of its reduce
 * step.
 */
export function pinLocaleAndTimeZone(scope: Scope): void {
  type Locales = string | readonly string[] | undefined;
  type Options = Readonly<Record<string, unknown>> | undefined;
  type Method = (this: unknown, ...args: unknown[]) => unknown;
  type Service = (new (...args: unknown[]) => object) & {
    readonly supportedLocalesOf: (locales: Locales) => string[];
  };
  const [language, zone] = ['en-US', 'UTC'];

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
  let lastSupported: string | undefined;
  const supportedLocales = (locales: Locales, service = collator): Locales => {
    if (locales === undefined) return language;
    if (locales === lastSupported) return locales;
    if (service.supportedLocalesOf(locales).length === 0) return language;
    if (typeof locales === 'string') lastSupported = locales;
    return locales;
  };
  const inZone = (options: Options): Options =>
    options?.['timeZone'] === undefined
      ? (Object.create(options ?? null, { timeZone: { value: zone } }) as Options)
      : options;
  const collator = scope.Intl.Collator as unknown as Service;
  const DateFormat = scope.Intl.DateTimeFormat;
  for (const [name, value] of valuesOf(scope.Intl)) {
    const old = value as Service;
    if (typeof value !== 'function' || !('supportedLocalesOf' in value)) continue;
    const made = function (locales: Locales, options: Options): object {
      return Reflect.construct(
        old,
        [supportedLocales(locales, old), value === DateFormat ? inZone(options) : options],
        new.target ?? old,
      ) as object;
    };
    replace(scope.Intl, name, old, made);
  }
  for (const { prototype } of [scope.Number, scope.BigInt])
    settle(prototype, 'toLocaleString', (locales: Locales, options) => [
      supportedLocales(locales),
      options,
    ]);
  settle(scope.String.prototype, 'localeCompare', (that, locales: Locales, options) => [
    that,
    supportedLocales(locales),
    options,
  ]);
  for (const name of ['toLocaleUpperCase', 'toLocaleLowerCase'])
    settle(scope.String.prototype, name, (locales: Locales) => [supportedLocales(locales)]);

  // Dates: replace the local-time accessors by their UTC counterparts.
  const OldDate = scope.Date;
  const dates = OldDate.prototype;
  const { getTime, getUTCFullYear, setUTCFullYear, toUTCString } = dates;
  for (const [name] of valuesOf(dates)) {
    const inUtc: unknown = Reflect.get(dates, name.replace(/^[gs]et/, '$&UTC'));
    if (/^[gs]et/.test(name) && inUtc !== undefined) put(dates, name, inUtc);
  }
  const formatUtc = (
    date: Date,
    arrange: (weekday: string, day: string, month: string, year: string, time: string) => string,
  ) => {
    const text = toUTCString.call(date);
    const [weekday, day, month, year, time] = text.split(/,? /) as [
      string,
      string,
      string,
      string,
      string,
    ];
    return time === undefined ? text : arrange(weekday, day, month, year, time);
  };
  const zoneSuffix = 'GMT+0000 (Coordinated Universal Time)';
  const methods: Readonly<Record<string, (this: Date, ...args: never[]) => unknown>> &
    ThisType<Date> = {
    getTimezoneOffset() {
      return getTime.call(this) - getTime.call(this);
    },
    getYear() {
      return getUTCFullYear.call(this) - 1900;
    },
    setYear(year: number) {
      return setUTCFullYear.call(this, year >= 0 && year <= 99 ? 1900 + Math.trunc(year) : year);
    },
    toString() {
      return formatUtc(
        this,
        (weekday, day, month, year, time) =>
          `${weekday} ${month} ${day} ${year} ${time} ${zoneSuffix}`,
      );
    },
    toDateString() {
      return formatUtc(this, (weekday, day, month, year) => `${weekday} ${month} ${day} ${year}`);
    },
    toTimeString() {
      return formatUtc(this, (_weekday, _day, _month, _year, time) => `${time} ${zoneSuffix}`);
    },
  };
  for (const [name, method] of Object.entries(methods)) put(dates, name, method);

  // Creating a formatter takes a hundred times as long as using it, so those without options are
  // cached.
  const day = { year: 'numeric', month: 'numeric', day: 'numeric' } as const;
  const time = { hour: 'numeric', minute: 'numeric', second: 'numeric' } as const;
  for (const [name, parts] of [
    ['toLocaleString', { ...day, ...time }],
    ['toLocaleDateString', day],
    ['toLocaleTimeString', time],
  ] as const) {
    const method = dates[name] as Method;
    let format: Intl.DateTimeFormat | undefined;
    let formatOf: Locales;
    put(dates, name, function (this: Date, locales: Locales, options: Options) {
      const settled = supportedLocales(locales);
      if (options !== undefined || typeof settled !== 'string' || Number.isNaN(getTime.call(this)))
        return Reflect.apply(method, this, [settled, inZone(options)]);
      if (settled !== formatOf)
        [format, formatOf] = [new DateFormat(settled, { ...parts, timeZone: zone }), settled];
      return format!.format(this);
    });
  }

  /** A string without a zone is local time, which here is UTC. Text in parentheses is ignored. */
  const parse = (args: string): number => {
    const text = args.replaceAll(/\([^()]*\)/g, ' ').trim();
    const namesZone =
      /(?:\b|\d)(?:z|utc?|gmt|[ecmp][sd]t)\b|:[\d.,]+(?:\s?[ap]m)?[+-]\d|:\d.*\s[+-]\d/i;
    const isDay = /^(?:[+-]\d\d)?\d{4}(?:-\d\d){0,2}$/;
    return OldDate.parse(
      namesZone.test(text) || isDay.test(text)
        ? text
        : `${text}${/\dT\d/i.test(text) ? 'Z' : ' UTC'}`,
    );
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
          : OldDate.UTC(...(args as [number, number]));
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
  if (Now === undefined) return;
  for (const [name] of valuesOf(Now))
    if (name.endsWith('ISO')) settle(Now, name, (args: unknown = zone) => [args]);
  put(Now, 'timeZoneId', () => zone);
  for (const [name, value] of Object.entries(classes)) {
    if (typeof value !== 'function') continue;
    settle(value.prototype as object, 'toLocaleString', (locales: Locales, options: Options) => [
      supportedLocales(locales),
      name === 'Instant' ? inZone(options) : options,
    ]);
  }
}
