// The editor's completion list, and the keys that it shares with the text and the page.
import {
  acceptCompletion,
  autocompletion,
  moveCompletionSelection,
  type CompletionSource,
} from '@codemirror/autocomplete';
import { indentWithTab } from '@codemirror/commands';
import type { Extension } from '@codemirror/state';
import { EditorView, keymap } from '@codemirror/view';

/** The list opens with nothing chosen, so that Enter after a whole word starts a new line. */
export const completionsFrom = (...override: CompletionSource[]): Extension =>
  autocompletion({ override, icons: false, selectOnOpen: false, interactionDelay: 0 });

/** CodeMirror ends the mode at the next other key only if the mode has a time limit. */
const leaveByTab = (view: EditorView) => view.setTabFocusMode(Number.MAX_SAFE_INTEGER);

/**
 * Tab chooses the first completion, accepts a chosen one, and otherwise indents. It moves the focus
 * after Escape, and for somebody who only passes through the editor.
 */
export const tabKey: Extension = [
  keymap.of([
    { key: 'Tab', run: acceptCompletion },
    { key: 'Tab', run: moveCompletionSelection(true) },
    indentWithTab,
  ]),
  EditorView.domEventObservers({
    // The key's own handlers run before it is released, and would end the mode within seconds.
    keyup({ key }, view) {
      if (key === 'Escape') leaveByTab(view);
    },
    focus({ relatedTarget }, view) {
      if (relatedTarget !== null) leaveByTab(view);
    },
    click: (_, view) => view.setTabFocusMode(false),
  }),
];
