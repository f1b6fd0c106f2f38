// Ids that connect an element with its label. Preact's useId keeps its counter at the root of the tree,
// and starts a second counter when it does not find the root from a reused element.

import { useState } from 'preact/hooks';

let lastId = 0;

export function useId(): string {
  return useState(() => `id-${++lastId}`)[0];
}
