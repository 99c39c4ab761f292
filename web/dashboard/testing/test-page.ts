// The dashboard in a simulated DOM, on a tab of a network of full kernels in virtual time. It has
// no layout, styles, Workers or real sandbox: what needs those is tested in e2e.
// oxlint-disable vitest/no-standalone-expect -- these methods run inside tests
import { fireEvent, within, type ByRoleMatcher } from '@testing-library/dom';
import { act } from 'react';
import { expect, onTestFinished, vi } from 'vitest';
import { seededRandom } from '../../kernel/testing/seeded-random.ts';
import type { Tab, TestNetwork } from '../../client/sdk/testing/test-network.ts';
import { kernelSources } from '../../startup/kernel-sources.ts';
import { nameSettings } from '../../startup/name-settings.ts';
import { teamSettings } from '../../startup/team-settings.ts';
import { summarizeTable } from '../../data/text/table/summary.ts';
import { mountDashboard } from '../mount.tsx';
import type { ProfileSource } from '../sources/profile-source.ts';
import type { DashboardDeps } from '../shell/deps.ts';
import { connectSnapshots, type SnapshotStore } from '../snapshot-store.ts';

type Text = string | RegExp;

const stepMs = 250;
const waitMsMax = 180_000;

const needsBrowser = () => Promise.reject(new Error('This needs a real browser.'));
const noChanges = () => () => undefined;

export const publicProfile = ({ lull }: Tab): ProfileSource => ({
  network: null,
  networks: () => [],
  linkOf: () => '',
  invite: { state: () => null, subscribe: noChanges, refuse: () => undefined },
  control: { state: () => null, subscribe: noChanges, dismiss: () => undefined },
  identity: () => Promise.resolve({ identity: lull.self.identity, persistent: true, others: [] }),
  make: needsBrowser,
  moveTo: needsBrowser,
  forget: needsBrowser,
  secret: needsBrowser,
  identityOf: needsBrowser,
  bringIn: needsBrowser,
  become: needsBrowser,
  remove: needsBrowser,
});

let closeOpenPage: (() => void) | undefined;
let openSnapshots: SnapshotStore;

/** What the kernel behind the open page has published. */
export const pageSnapshots = (): SnapshotStore => openSnapshots;

/**
 * There is one document, so this closes the page that was open, and starts with empty web storage.
 * The tab's kernel keeps running.
 */
export function openPage(
  net: TestNetwork,
  tab: Tab,
  path: string,
  fakes: Partial<DashboardDeps> = {},
): TestPage {
  closeOpenPage?.();
  vi.useFakeTimers({
    now: net.clock.wall(),
    toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'Date', 'performance'],
  });
  history.replaceState(null, '', path);
  const { bus } = tab.kernel;
  const { store: snapshots, disconnect } = connectSnapshots(bus);
  openSnapshots = snapshots;
  const [name, team] = [nameSettings('public', []), teamSettings(seededRandom(tab.name), 'public')];
  name.serve(bus);
  team.serve(bus);
  const container = document.body.appendChild(document.createElement('div'));
  const root = mountDashboard(container, {
    ...kernelSources(() => bus),
    lull: tab.lull,
    snapshots,
    name,
    team,
    isInviteReplaced: async () => false,
    tunnelOrigin: async () => null,
    summarizeTable,
    profile: publicProfile(tab),
    durable: { state: () => 'kept', subscribe: noChanges, ask: () => Promise.resolve() },
    packages: needsBrowser,
    bundler: needsBrowser,
    openOperator: needsBrowser,
    chooseRelayOnly: () => undefined,
    takePart: () => undefined,
    ...fakes,
  });
  closeOpenPage = () => {
    closeOpenPage = undefined;
    root.unmount();
    container.remove();
    disconnect();
    localStorage.clear();
    sessionStorage.clear();
    vi.useRealTimers();
  };
  onTestFinished(() => closeOpenPage?.());
  return new TestPage(net);
}

/**
 * Loads lazy pages and renders them. Outside `act`, React shows a loaded page only after 300 ms of
 * real time, in which the amount of virtual time that passes depends on the machine's load.
 */
async function finishRendering(): Promise<void> {
  vi.stubGlobal('IS_REACT_ACT_ENVIRONMENT', true);
  try {
    await act(() => vi.dynamicImportSettled());
  } finally {
    vi.stubGlobal('IS_REACT_ACT_ENVIRONMENT', false);
  }
}

/** Every method advances virtual time until it can do its work. */
export class TestPage {
  constructor(
    private readonly net: TestNetwork,
    private readonly root: () => HTMLElement = () => document.body,
  ) {}

  /** The part of the page that has this role and name. */
  part(role: ByRoleMatcher, name?: Text): TestPage {
    return new TestPage(this.net, () => this.#byRole(role, name));
  }

  /** Resolves with the first result of `attempt` that is not an exception. */
  async eventually<T>(attempt: () => T): Promise<T> {
    for (let waitedMs = 0; ; waitedMs += stepMs) {
      await finishRendering();
      try {
        return attempt();
      } catch (error) {
        if (waitedMs >= waitMsMax)
          throw new Error(`${String(error)}\nThe page says: ${document.body.textContent}`, {
            cause: error,
          });
      }
      await this.net.clock.advance(stepMs);
      await vi.advanceTimersByTimeAsync(stepMs);
    }
  }

  get text(): string {
    return this.root().textContent;
  }

  shows(text: Text): Promise<void> {
    return this.eventually(() => expect(this.text).toMatch(text));
  }

  stopsShowing(text: Text): Promise<void> {
    return this.eventually(() => expect(this.text).not.toMatch(text));
  }

  find(role: ByRoleMatcher, name?: Text): Promise<HTMLElement> {
    return this.eventually(() => this.#byRole(role, name));
  }

  async click(name: Text, role: ByRoleMatcher = 'button'): Promise<void> {
    const target = await this.eventually(() => {
      const found = this.#byRole(role, name);
      expect(found).not.toHaveProperty('disabled', true);
      expect(found.getAttribute('aria-disabled')).not.toBe('true');
      return found;
    });
    fireEvent.click(target);
  }

  field(label: Text): Promise<HTMLInputElement> {
    return this.eventually(() => within(this.root()).getByLabelText<HTMLInputElement>(label));
  }

  /** Types into a field, or chooses an option by its value. */
  async fill(label: Text, value: string): Promise<void> {
    fireEvent.change(await this.field(label), { target: { value } });
  }

  /** Fills in fields by their labels, and checks that each then shows its own value. */
  async fillAll(values: Readonly<Record<string, string>>): Promise<void> {
    const fields: HTMLInputElement[] = [];
    for (const [label, value] of Object.entries(values)) {
      fields.push(await this.field(label));
      fireEvent.change(fields.at(-1)!, { target: { value } });
    }
    await this.eventually(() =>
      expect(fields.map(({ value }) => value)).toEqual(Object.values(values)),
    );
  }

  /** Waits until the fields with these labels have these values. A boolean means ticked or not. */
  async holds(values: Readonly<Record<string, string | boolean>>): Promise<void> {
    for (const [label, value] of Object.entries(values)) {
      const property = typeof value === 'boolean' ? 'checked' : 'value';
      await this.eventually(() => {
        const field = within(this.root()).getByLabelText<HTMLInputElement>(label);
        expect({ [label]: field[property] }).toEqual({ [label]: value });
      });
    }
  }

  /** Clicks a checkbox or radio button, and waits until it shows the change. */
  async toggle(label: Text): Promise<void> {
    const field = await this.field(label);
    const wasChecked = field.checked;
    fireEvent.click(field);
    await this.eventually(() => expect(field).toHaveProperty('checked', !wasChecked));
  }

  /** Opens the collapsed section with this title, and resolves with that part of the page. */
  async expand(title: string): Promise<TestPage> {
    const section = await this.eventually(() =>
      within(this.root()).getByText(title, { selector: 'summary' }).closest('details')!,
    );
    section.open = true;
    return new TestPage(this.net, () => section);
  }

  /** Replaces the text of a code editor. Editors are in shadow roots, out of the queries' reach. */
  async write(label: string, insert: string): Promise<void> {
    const { EditorView } = await import('@codemirror/view');
    const view = await this.eventually(() => {
      const title = within(this.root()).getByText(label, { selector: '.code-field > span' });
      const [editor] = [...title.parentElement!.querySelectorAll('*')].flatMap(
        ({ shadowRoot }) => shadowRoot?.querySelector<HTMLElement>('.cm-editor') ?? [],
      );
      return EditorView.findFromDOM(editor!)!;
    });
    view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert } });
  }

  /** Types a line into the only text box, and presses Enter. */
  async enter(value: string): Promise<void> {
    const box = await this.find('textbox');
    fireEvent.change(box, { target: { value } });
    fireEvent.keyDown(box, { key: 'Enter' });
  }

  async chooseFiles(label: Text, ...files: File[]): Promise<void> {
    fireEvent.change(await this.field(label), { target: { files } });
  }

  /** Presses a button, and resolves with the text of the file that it saves. */
  async download(button: Text): Promise<string> {
    using saved = vi.spyOn(URL, 'createObjectURL');
    using _navigation = vi.spyOn(HTMLAnchorElement.prototype, 'click').mockReturnValue();
    await this.click(button);
    await this.eventually(() => expect(saved).toHaveBeenCalled());
    return (saved.mock.calls[0]![0] as Blob).text();
  }

  #byRole(role: ByRoleMatcher, name?: Text): HTMLElement {
    // Without styles nothing is hidden, and the check for that is most of a query's cost.
    const options = { hidden: true, ...(name !== undefined && { name }) };
    const [first] = within(this.root()).queryAllByRole(role, options);
    if (first === undefined) throw new Error(`There is no ${role} named ${String(name)}.`);
    return first;
  }
}
