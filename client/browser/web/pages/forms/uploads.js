// Reads the files that a person chose in a form.
import { t } from '../../words.js';

const MOST_MIB = 64;

/** @param {File} file @returns {Promise<{ name: string, base64: string }>} */
export const read = (file) => new Promise((resolve, reject) => {
  const reader = new FileReader();
  reader.onload = () => resolve({ name: file.name, base64: String(reader.result).split(';base64,')[1] ?? '' });
  reader.onerror = reject;
  reader.readAsDataURL(file);
});

/**
 * Returns the files of each field in Base64, or the problem of a field whose files cannot be sent.
 * @param {HTMLFormElement} form
 * @returns {Promise<{ files?: Record<string, object[]>, problems?: Record<string, string> }>}
 */
export async function encoded(form) {
  /** @type {Record<string, object[]>} */
  const files = {};
  let bytes = 0;
  for (const input of /** @type {NodeListOf<HTMLInputElement>} */ (form.querySelectorAll('input[type="file"]'))) {
    const chosen = [...(input.files ?? [])];
    bytes += chosen.reduce((sum, file) => sum + file.size, 0);
    if (bytes > MOST_MIB * 2 ** 20) {
      return { problems: { [input.name]: t('A form accepts at most {most} MiB of files. Use the command line for larger files.', { most: MOST_MIB }) } };
    }
    try {
      files[input.name] = await Promise.all(chosen.map(read));
    } catch {
      // A browser refuses to read a file that was saved again after it was chosen.
      input.value = '';
      return { problems: { [input.name]: t('The file has changed or cannot be read. Choose it again.') } };
    }
  }
  return { files };
}
