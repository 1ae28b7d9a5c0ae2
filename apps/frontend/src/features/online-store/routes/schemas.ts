import { ImageQuery, member, optional } from '@bazaar/contract'
import Type from 'typebox'

export const SkuParams = Type.Object({ name: member(Type.String(), "The SKU's name.") })

/** For routes that ignore unknown query parameters, such as a cache buster. */
export const AnyQuery = Type.Object({}, { additionalProperties: true })
export const AnyImageQuery = Type.Object(ImageQuery.properties, { additionalProperties: true })

export const ConditionalHeaders = Type.Object({
  'If-None-Match': optional(Type.String(), 'The `ETag` of an earlier response, to get a 304 if nothing has changed.'),
})

export const etagHeader = { ETag: member(Type.String(), 'Send this back as `If-None-Match`.') }
export const NotModified = Type.Null({ description: 'Nothing has changed.' })

/** An empty request body is undefined. */
export const ImageFile = Type.Unsafe<Buffer | undefined>(
  Type.String({ format: 'binary', description: 'A JPEG, PNG, WebP or GIF file.', examples: ["(the file's bytes)"] }),
)

export const imageUpload = { consumes: ['image/*'], body: ImageFile }

export const imageDownload = {
  headers: ConditionalHeaders,
  produces: ['image/*'],
  response: { 200: ImageFile, 304: NotModified },
  responseHeaders: etagHeader,
}
