// JsBarcode has types only for its main entry, which would add every barcode format to the bundle.
declare module 'jsbarcode/bin/barcodes/CODE128/index.js' {
  export class CODE128 {
    constructor(text: string, options: object)

    /** `data` has a 1 for each black module and a 0 for each white one. */
    encode(): { data: string }
  }
}
