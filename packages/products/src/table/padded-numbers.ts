/** A workbook stores a SKU that it shows as `00042` as the number 42. The library that reads it drops the format. */

/** Returns the format of each style that pads numbers with zeros, such as `00000` or `00-000`, by the style's index. */
export function findPaddingFormats(stylesXml: string): (string | undefined)[] {
  const formats = new Map<string, string>()
  for (const [element] of stylesXml.matchAll(/<numFmt [^<>]*>/g)) {
    const format = getAttribute(element, 'formatCode').replaceAll(/\\|&quot;/g, '')
    if (/^0[0-]*0$/.test(format)) formats.set(getAttribute(element, 'numFmtId'), format)
  }

  const cellStyles = stylesXml.slice(stylesXml.indexOf('<cellXfs'), stylesXml.indexOf('</cellXfs>'))
  return Array.from(cellStyles.matchAll(/<xf\b[^<>]*>/g), ([element]) => formats.get(getAttribute(element, 'numFmtId')))
}

/** Replaces each whole number that has one of these formats with the text that the sheet shows. */
export function writeOutPadding(sheetXml: string, formats: readonly (string | undefined)[]): string {
  if (!formats.some(Boolean)) return sheetXml

  const numberCellPattern = /(<c [^<>]*>)(?:<f\b[^<>]*(?:\/>|>[^<]*<\/f>))?<v>(\d{1,15})(?:\.0)?<\/v>/g
  return sheetXml.replaceAll(numberCellPattern, (cell, element: string, digits: string) => {
    const format = formats[Number(getAttribute(element, 's'))]
    const isNumber = ['', 'n'].includes(getAttribute(element, 't'))
    if (format === undefined || !isNumber) return cell

    return `${element.replace(' t="n"', '').replace('<c ', '<c t="str" ')}<v>${applyFormat(digits, format)}</v>`
  })
}

/** Fills the format's zeros from the right. Digits that don't fit go in front. */
function applyFormat(digits: string, format: string): string {
  const width = format.replaceAll('-', '').length
  const padded = digits.padStart(width, '0')
  let index = padded.length - width

  return padded.slice(0, index) + format.replaceAll('0', () => padded.charAt(index++))
}

function getAttribute(element: string, name: string): string {
  return element.split(` ${name}="`)[1]?.split('"')[0] ?? ''
}
