interface StoreLogoProps {
  logo: { readonly url: string; readonly width: number; readonly height: number }
  alt: string
  /** Set if the visitor's device chooses the background, on which a black or white logo could vanish. */
  isOutlined: boolean
}

/** A header shows a logo at about this size, in pixels. */
const shownSize = { width: 200, height: 40 }

/**
 * The store's logo, in its own colors. The outline is made of shifted copies behind it, which `store-logo.css` shows
 * only where the logo is close to the background. A drop shadow would also thicken black lettering on a white page.
 */
export function StoreLogo({ logo: { url, width, height }, alt, isOutlined }: StoreLogoProps) {
  const pixel = Math.max(width / shownSize.width, height / shownSize.height)
  const copy = { href: url, width, height }

  return (
    <span class="store-logo">
      {isOutlined && (
        <svg viewBox={`0 0 ${width} ${height}`} aria-hidden="true">
          <image {...copy} x={-pixel} />
          <image {...copy} x={pixel} />
          <image {...copy} y={-pixel} />
          <image {...copy} y={pixel} />
        </svg>
      )}
      <img src={url} width={width} height={height} alt={alt} />
    </span>
  )
}
