// Converts between the gateway's base64 and text.
'use strict';

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', {fatal: true});

function bytesOf(base64) { return Uint8Array.from(atob(base64 || ''), (character) => character.charCodeAt(0)); }
function toBase64(bytes) {
  let text = '';
  for (const byte of bytes) text += String.fromCharCode(byte);
  return btoa(text);
}
// Decodes printable UTF-8 as text. Otherwise escapes each non-printable byte.
function readable(base64) {
  const bytes = bytesOf(base64);
  try {
    const text = decoder.decode(bytes);
    if (!/[\u0000-\u0008\u000b-\u001f\u007f]/.test(text)) return text;
  } catch { /* not UTF-8 */ }
  return Array.from(bytes, (byte) => (byte >= 32 && byte < 127 ? String.fromCharCode(byte) : '\\x' + byte.toString(16).padStart(2, '0'))).join('');
}
