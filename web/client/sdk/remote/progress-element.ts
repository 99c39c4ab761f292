// Entry point of /progress.js: `<lull-progress>` shows the progress of the job that it links to.
//
// Only peers know a job, so a hidden /embed frame asks them. That frame is the larger download, and
// loads only once the element is on screen. The element draws in the page's own font and colour.
import { parseLink } from '../../../lib/identity/private-link.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { hiddenFrame } from './hidden-frame.ts';
import { portVersion, type ProgressReport, type WindowMessage } from './port-protocol.ts';
import { progressView, type ProgressView } from './progress-view.ts';

const answerMsMax = 30_000;

const styles = `
  :host { display: block; max-width: 30em; }
  div { display: grid; gap: 0.6em; padding: 1em; border: 1px solid #8886; border-radius: 0.6em; }
  b, p { margin: 0; overflow-wrap: anywhere; }
  p { min-height: 2.8em; font-size: 0.9em; line-height: 1.4; }
  span { height: 0.5em; border-radius: 1em; background: #8884; overflow: hidden; }
  i { display: block; height: 100%; background: #14a08a; }
  a { justify-self: start; min-width: 9em; padding: 0.5em 1em; border-radius: 0.4em; color: #fff;
      background: #0b7565; font-weight: 600; text-align: center; text-decoration: none; }`;

class ProgressElement extends HTMLElement {
  #connection: AbortController | undefined;

  connectedCallback(): void {
    const link = this.querySelector('a');
    const job = link && /^\/jobs\/([0-9a-f]{64})$/.exec(link.pathname)?.[1];
    if (!link || !job) return;
    const show = this.#draw(link);
    const invite = parseLink(link.href);
    if (invite === 'damaged') return show(progressView({ t: 'unreachable' }));
    show(progressView());
    const connection = (this.#connection = new AbortController());
    const observer = new IntersectionObserver((entries) => {
      if (!entries.some(({ isIntersecting }) => isIntersecting)) return;
      observer.disconnect();
      follow(link.origin, invite?.key ?? null, job, connection.signal, (report) => {
        show(progressView(report));
        if (report.t === 'progress' ? hasEnded(report) : report.t === 'gone') connection.abort();
      });
    });
    observer.observe(this);
    connection.signal.addEventListener('abort', () => observer.disconnect());
  }

  disconnectedCallback(): void {
    this.#connection?.abort();
  }

  /** It uses no markup and no inline style, which the page's content policy may forbid. */
  #draw(link: HTMLAnchorElement): (view: ProgressView) => void {
    const make = document.createElement.bind(document);
    const [card, title, bar, fill] = [make('div'), make('b'), make('span'), make('i')];
    const status = make('p');
    const button = Object.assign(make('a'), { href: link.href, target: '_blank', rel: 'noopener' });
    title.textContent = link.textContent;
    // The text below the bar says the same.
    bar.ariaHidden = 'true';
    bar.append(fill);
    card.append(title, bar, status, button);
    const root = this.shadowRoot ?? this.attachShadow({ mode: 'open' });
    const sheet = new CSSStyleSheet();
    sheet.replaceSync(styles);
    root.adoptedStyleSheets = [sheet];
    root.replaceChildren(card);
    return ({ share, text, action }) => {
      fill.style.width = `${100 * share}%`;
      status.textContent = text;
      button.textContent = action;
    };
  }
}

function follow(
  site: string,
  network: string | null,
  job: string,
  signal: AbortSignal,
  onReport: (report: ProgressReport) => void,
): void {
  const frame = hiddenFrame(`${site}/embed`);
  const { port1, port2 } = new MessageChannel();
  const deadline = setTimeout(() => onReport({ t: 'unreachable' }), answerMsMax);
  port1.onmessage = ({ data }: MessageEvent<ProgressReport | { t: 'refused' }>) => {
    clearTimeout(deadline);
    onReport(data.t === 'refused' ? { t: 'unreachable' } : data);
  };
  const open = ({ source, origin }: MessageEvent) => {
    if (source !== frame.contentWindow || origin !== site) return;
    removeEventListener('message', open);
    const message: WindowMessage = {
      lull: 'open',
      version: portVersion,
      identity: null,
      network,
      progressOf: job,
    };
    frame.contentWindow?.postMessage(message, site, [port2]);
  };
  addEventListener('message', open, { signal });
  document.body.append(frame);
  signal.addEventListener('abort', () => {
    clearTimeout(deadline);
    port1.close();
    frame.remove();
  });
}

// A page may load this script from several sites.
if (!customElements.get('lull-progress')) customElements.define('lull-progress', ProgressElement);
