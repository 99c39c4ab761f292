// Senses whether the user is active in any program (Idle Detection API: Chromium, with permission).
import { userIdleMs } from '../../protocol/donors/idle-reasons.ts';
import { unsupportedSensor, type Sensor } from './sensor.ts';

export type UserActivity = 'active' | 'away';

/** Subset of IdleDetector. */
interface Detector extends Pick<EventTarget, 'addEventListener'> {
  readonly userState: 'active' | 'idle' | null;
  readonly screenState: 'locked' | 'unlocked' | null;
  start(options: { readonly threshold: number; readonly signal: AbortSignal }): Promise<void>;
}

/** Subset of PermissionStatus. */
interface Permission extends Pick<EventTarget, 'addEventListener' | 'removeEventListener'> {
  readonly state: string;
}

export interface IdleHost {
  readonly IdleDetector?: new () => Detector;
  readonly navigator?: {
    readonly permissions?: { query(descriptor: { readonly name: string }): Promise<Permission> };
  };
}

/** Never prompts the user. Starts watching if permission is already granted, or once it is. */
export function idleSensor(
  changed: () => void,
  host: IdleHost = globalThis as unknown as IdleHost,
): Sensor<UserActivity> {
  const { IdleDetector } = host;
  const permissions = host.navigator?.permissions;
  if (IdleDetector === undefined || permissions === undefined) return unsupportedSensor;
  const stopped = new AbortController();
  let watching: AbortController | undefined;
  let activity: UserActivity | null = null;
  const setActivity = (next: UserActivity | null) => {
    if (next === activity) return;
    activity = next;
    changed();
  };
  const watch = async () => {
    const detector = new IdleDetector();
    const ended = new AbortController();
    watching = ended;
    const check = () => {
      if (ended.signal.aborted || detector.userState === null) return;
      setActivity(
        detector.screenState === 'locked' || detector.userState === 'idle' ? 'away' : 'active',
      );
    };
    detector.addEventListener('change', check);
    await detector.start({ threshold: userIdleMs, signal: ended.signal });
    check();
  };
  const follow = (permission: Permission) => {
    const granted = permission.state === 'granted';
    if (granted && watching === undefined) watch().catch(() => setActivity(null));
    if (granted || watching === undefined) return;
    watching.abort();
    watching = undefined;
    setActivity(null);
  };
  permissions.query({ name: 'idle-detection' }).then(
    (permission) => {
      if (stopped.signal.aborted) return;
      const onChange = () => follow(permission);
      permission.addEventListener('change', onChange);
      stopped.signal.addEventListener('abort', () =>
        permission.removeEventListener('change', onChange),
      );
      follow(permission);
    },
    () => undefined,
  );
  return {
    read: () => activity,
    stop: () => {
      stopped.abort();
      watching?.abort();
    },
  };
}
