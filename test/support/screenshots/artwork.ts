/** SVG illustrations for the store of an imaginary band. */

export interface Artwork {
  readonly width: number
  readonly height: number
  readonly svg: string
}

const colors = { night: '#0f1730', navy: '#1d2b53', moon: '#f4b548', ember: '#d2603a', cream: '#faf1dd' }
const skyColors = [colors.navy, '#29356b', '#474179', '#8a4e6d']

const repeat = (count: number, draw: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => draw(index)).join('')

const drawText = (text: string, y: number, size: number, color: string, x = 300): string =>
  `<text x="${x}" y="${y}" font-size="${size}" fill="${color}" font-family="sans-serif" font-weight="800"
    letter-spacing="${size / 8}" text-anchor="middle">${text}</text>`

/** A train on a viaduct, with the track at y = 0. It's 1,600 units wide, and centered on x = 0. */
function drawViaduct(color: string): string {
  const arches = repeat(32, index => `M${index * 50 - 793} 200V36a18 18 0 0 1 36 0V200z`)
  const cars = repeat(4, index => `<rect x="${index * 78 - 290}" y="-30" width="75" height="27" rx="5"/>`)
  const windows = repeat(20, index => {
    const x = Math.floor(index / 5) * 78 + (index % 5) * 13 - 283
    return `<rect x="${x}" y="-23" width="9" height="9"/>`
  })

  return `
    <g fill="${color}">
      <path fill-rule="evenodd" d="M-800 0H800V200H-800z${arches}"/>${cars}
      <path d="M22-30H66Q98-28 100 0H-284V-4H22z"/>
    </g>
    <g fill="#ffe2a0">${windows}<path d="M58-23H68Q80-22 85-14H58z"/></g>`
}

/** The band's landscape, cropped to fill a box. */
function drawLandscape(x: number, y: number, width: number, height: number): string {
  const sky = skyColors.map((color, index) => `<rect y="${index * 66}" width="1600" height="400" fill="${color}"/>`)
  const stars = repeat(46, index => `<circle cx="${(index * 347) % 1600}" cy="${(index * index * 37) % 150}" r="1.5"/>`)

  return `
    <svg x="${x}" y="${y}" width="${width}" height="${height}" viewBox="0 0 1600 400"
      preserveAspectRatio="xMidYMid slice">
      ${sky.join('')}<g fill="${colors.cream}">${stars}</g>
      <rect y="276" width="1600" height="124" fill="${colors.ember}"/>
      <circle cx="800" cy="212" r="108" fill="${colors.moon}"/>
      <path d="M0 170C200 160 330 340 600 345S850 300 1050 325 1400 290 1600 215V400H0z" fill="#5a3050"/>
      <path d="M0 300C250 290 400 385 700 385S1200 350 1600 320V400H0z" fill="#282449"/>
      <g transform="translate(800 272)">${drawViaduct(colors.night)}</g>
    </svg>`
}

/** The moon and the viaduct in a circle, as printed on fabric. */
const drawEmblem = (y: number, radius: number, fabricColor: string): string => `
  <clipPath id="emblem"><circle r="130"/></clipPath>
  <g transform="translate(300 ${y}) scale(${radius / 130})" clip-path="url(#emblem)">
    <circle r="130" fill="${colors.moon}"/><rect x="-130" y="30" width="260" height="100" fill="${colors.ember}"/>
    <g transform="translate(0 28)">${drawViaduct(fabricColor)}</g>
  </g>`

const createProductImage = (background: string, product: string): Artwork => ({
  width: 600,
  height: 600,
  svg: `<rect width="600" height="600" fill="${background}"/>
    <g style="filter: drop-shadow(0 8px 10px #0003)">${product}</g>`,
})

const drawGroove = (index: number): string =>
  `<circle cx="385" cy="300" r="${72 + index * 12}" fill="none" stroke="#33353b" stroke-width="1.5"/>`

export const record = createProductImage(
  '#ece5d8',
  `<circle cx="385" cy="300" r="170" fill="#17181c"/>${repeat(8, drawGroove)}
  <circle cx="385" cy="300" r="56" fill="${colors.moon}"/>
  ${drawLandscape(48, 122, 356, 356)}${drawText('NIGHT TRAINS', 176, 28, colors.cream, 228)}`,
)

export const shirt = createProductImage(
  '#e2e5e1',
  `<path d="M238 102Q300 122 362 102L440 130Q462 140 528 262L452 298 426 244 430 502Q300 520 170 502L174 244 148 298
    72 262Q138 140 160 130z" fill="#2e2f34"/>
  <path d="M238 102Q300 122 362 102C350 180 250 180 238 102z" fill="#1c1d20" stroke="#43454b" stroke-width="7"/>
  ${drawEmblem(272, 72, '#2e2f34')}${drawText('THE SLEEPER CARS', 374, 15, colors.cream)}`,
)

export const poster = createProductImage(
  '#dbe1e6',
  `<rect x="130" y="62" width="340" height="476" fill="${colors.cream}"/>${drawLandscape(152, 84, 296, 330)}
  ${drawText('NIGHT TRAINS', 132, 25, colors.cream)}${drawText('THE SLEEPER CARS', 464, 24, colors.navy)}
  ${drawText('SPRING TOUR', 498, 15, colors.ember)}`,
)

export const toteBag = createProductImage(
  '#c9d6cc',
  `<path d="M232 220C222 20 378 20 368 220" fill="none" stroke="#e3d5b6" stroke-width="17"/>
  <path d="M146 200H454L462 530Q300 544 138 530z" fill="#f3e9d2"/>
  <path d="M148 222H452" stroke="#d8c9a6" stroke-width="2" stroke-dasharray="6 4"/>
  ${drawEmblem(352, 90, colors.navy)}${drawText('THE SLEEPER CARS', 480, 18, colors.navy)}`,
)

export const header: Artwork = { width: 1600, height: 400, svg: drawLandscape(0, 0, 1600, 400) }

export const logo: Artwork = {
  width: 200,
  height: 200,
  svg: `<g transform="translate(-200)">${drawEmblem(100, 100, colors.navy)}</g>`,
}
