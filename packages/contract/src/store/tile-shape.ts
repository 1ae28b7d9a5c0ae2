/** The shape of the storefront's tiles. This module has no dependencies, so it bundles small. */

/** Width by height. Of two shapes that are equally common, the earlier one wins. Each has a class in `browse.css`. */
const tileRatios = { '1x1': 1, '4x5': 4 / 5, '3x4': 3 / 4, '4x3': 4 / 3, '2x3': 2 / 3, '3x2': 3 / 2 } as const

export type TileShape = keyof typeof tileRatios

const tileShapes = Object.keys(tileRatios) as TileShape[]

/**
 * A photo whose proportions differ from its tile's by at most this factor is cropped to fill it. A store with whole
 * photos loses only a sliver, and one that fills its tiles never loses more than half of a photo.
 */
const maxCropFactors = { whole: 1.03, fill: 2 } as const

/** Both are 0 if the image's size is unknown. */
interface Dimensions {
  readonly width: number
  readonly height: number
}

/** A `wide` or `tall` photo stays whole, with a margin around it. */
export type TileFit = 'fill' | 'wide' | 'tall' | 'unknown'

/** Returns the shape that the most covers are closest to. */
export function chooseTileShape(covers: Iterable<Dimensions | null>): TileShape {
  const counts = new Map<TileShape, number>()
  for (const cover of covers) {
    if (cover === null || !hasSize(cover)) continue

    const closest = findBestShape(shape => -getMismatch(cover, shape))
    counts.set(closest, (counts.get(closest) ?? 0) + 1)
  }

  return findBestShape(shape => counts.get(shape) ?? 0)
}

export function getTileFit(cover: Dimensions, shape: TileShape, photoFit: keyof typeof maxCropFactors): TileFit {
  if (!hasSize(cover)) return 'unknown'
  if (getMismatch(cover, shape) <= maxCropFactors[photoFit]) return 'fill'

  return cover.width / cover.height > tileRatios[shape] ? 'wide' : 'tall'
}

function hasSize({ width, height }: Dimensions): boolean {
  return width > 0 && height > 0
}

/** Returns the factor by which the proportions differ, which is at least 1. */
function getMismatch({ width, height }: Dimensions, shape: TileShape): number {
  const fittingWidth = height * tileRatios[shape]
  return Math.max(width / fittingWidth, fittingWidth / width)
}

function findBestShape(getScore: (shape: TileShape) => number): TileShape {
  return tileShapes.reduce((best, shape) => (getScore(shape) > getScore(best) ? shape : best))
}
