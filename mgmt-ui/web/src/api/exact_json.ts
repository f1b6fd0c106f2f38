// JSON without rounding. A JavaScript number holds integers only up to 2^53, and ids have 64 bits.

const rawJson = (JSON as { rawJSON?: (text: string) => unknown }).rawJSON;

// Browsers without JSON.rawJSON can neither read nor write such integers.
export const kKeepsLongIntegers = rawJson !== undefined;

// It calculates like a rounded number, but is shown and sent with all its digits.
export class LongInteger {
  constructor(private readonly digits: string) {}
  valueOf(): number {
    return Number(this.digits);
  }
  toString(): string {
    return this.digits;
  }
  toJSON(): unknown {
    return rawJson?.(this.digits) ?? this.valueOf();
  }
}

export function exactNumber(text: string): number | LongInteger {
  const isLong = /^\s*[-+]?\d+\s*$/.test(text) && !Number.isSafeInteger(Number(text));
  return isLong ? new LongInteger(BigInt(text).toString()) : Number(text);
}

export const mayHaveLongInteger = (json: string): boolean => /(?:^|[\s:,[])[-+]?\d{16}/.test(json);

export function parseExact(json: string): unknown {
  if (!mayHaveLongInteger(json)) return JSON.parse(json); // A reviver is several times slower.
  return JSON.parse(json, (_, value: unknown, context?: { source: string }) => (typeof value === 'number' && context ? exactNumber(context.source) : value));
}

const kTokens = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g;
const kDeepestIndent = 20;

// Changes only the white space between the tokens. Returns undefined if the text is not JSON.
export function indentJson(json: string): string | undefined {
  let depth = 0;
  const lineBreak = (change: number): string => '\n' + '  '.repeat(Math.min((depth += change), kDeepestIndent));
  const spaced = (token: string): string => {
    if (token === '{' || token === '[') return token + lineBreak(1);
    if (token === '}' || token === ']') return lineBreak(-1) + token;
    if (token === ',') return token + lineBreak(0);
    if (token === ':') return ': ';
    return token.startsWith('"') ? token : token.replace(/\s/g, '');
  };
  try {
    JSON.parse(json);
    return json.replace(kTokens, spaced);
  } catch {
    return undefined;
  }
}
