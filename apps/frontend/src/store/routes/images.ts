import { downloadImage } from '@bazaar/client/image-download'
import { BazaarError, ImageDownload, ListingImage, maxImageBytes, maxThumbnailBytes } from '@bazaar/contract'
import { removeImageExtension } from '@bazaar/contract/store/image-rules'
import type { Service } from '@bazaar/service'
import Type from 'typebox'
import { dataEnvelope } from '../../http/responses.ts'
import { routeOptions } from '../../http/route-options.ts'
import { isPictureId } from '../images/image-records.ts'
import type { StoreServices } from './deps.ts'
import { sendImage } from './image-response.ts'
import { registerRawBodyRoutes } from './raw-body.ts'

/** Each download holds an image in memory until it's stored. This lets two imports run side by side. */
const maxConcurrentDownloads = 8

const ImageFile = Type.String({ format: 'binary', description: 'A JPEG, PNG, WebP or GIF file.' })
const VersionQuery = Type.Object({
  v: Type.Optional(Type.String({ title: "The version, if the image's `url` or `thumbnailUrl` has one." })),
})
const writeErrors = ['NO_QUORUM', 'OVERLOADED', 'UPGRADING'] as const

type ImageRoute = { Params: { id: string }; Querystring: { v?: string } }
type Upload = { Body: Buffer | undefined }

/** Adds the routes for the images of listings. */
export function registerImageRoutes(app: Service, services: StoreServices): void {
  registerReadRoutes(app, services)
  registerUploadRoutes(app, services)
  registerDownloadRoute(app, services)
}

function registerReadRoutes(app: Service, { images }: StoreServices): void {
  const readOperation = {
    schema: { querystring: VersionQuery },
    requires: 'nothing',
    response: ImageFile,
    responseContentType: 'image/*',
    errors: ['ROUTE_NOT_FOUND', 'NO_QUORUM', 'OVERLOADED'],
  } as const

  app.get<ImageRoute>(
    '/images/:id',
    routeOptions({ ...readOperation, id: 'getImage', summary: 'Get an image' }),
    async ({ params, query }, reply) => {
      const id = removeImageExtension(params.id)
      await images.catchUp([id])

      const version = images.getImageVersion(id)
      const isImmutable = !isPictureId(id) || query.v === version
      const notFound = () => new BazaarError('ROUTE_NOT_FOUND', `image ${JSON.stringify(id)} doesn't exist`)
      return sendImage(reply, { version, isImmutable, read: () => images.read(id), notFound })
    },
  )

  app.get<ImageRoute>(
    '/images/:id/thumbnail',
    routeOptions({ ...readOperation, id: 'getImageThumbnail', summary: "Get an image's thumbnail" }),
    async ({ params: { id }, query }, reply) => {
      await images.catchUp([id])

      // The image stands in for a thumbnail that doesn't exist, or that has yet to reach this server.
      const thumbnailVersion = images.getThumbnailVersion(id)
      return sendImage(reply, {
        version: thumbnailVersion ?? images.getImageVersion(id),
        isImmutable: thumbnailVersion !== undefined && query.v === thumbnailVersion,
        read: async () => (await images.readThumbnail(id)) ?? images.read(id),
        notFound: () => new BazaarError('ROUTE_NOT_FOUND', `image ${JSON.stringify(id)} doesn't exist`),
      })
    },
  )

  // The admin makes the missing thumbnails, because the server can't decode images.
  app.get('/page/missing-thumbnails', routeOptions({ requires: 'stock' }), async () => {
    return { data: images.listMissingThumbnails() }
  })
}

function registerUploadRoutes(app: Service, { images }: StoreServices): void {
  const uploadOperation = {
    requires: 'stock',
    body: ImageFile,
    bodyContentType: 'image/*',
    response: dataEnvelope(ListingImage),
  } as const

  const imageOptions = routeOptions({
    ...uploadOperation,
    id: 'uploadImage',
    summary: 'Upload an image',
    description:
      'Stores a file of up to 2 MiB without modifying it. The same file always gets the same `id`, so retrying is safe. An image that no listing uses is deleted after 7 days.',
    errors: writeErrors,
  })

  const thumbnailOptions = routeOptions({
    ...uploadOperation,
    schema: { querystring: VersionQuery },
    id: 'putImageThumbnail',
    summary: "Set an image's thumbnail",
    description: 'Optional, because the admin generates missing thumbnails. Scale the longer side to 600 pixels.',
    errors: ['ROUTE_NOT_FOUND', 'CHANGED', ...writeErrors],
  })

  registerRawBodyRoutes(app, scope => {
    scope.post<Upload>('/images', { bodyLimit: maxImageBytes, ...imageOptions }, async ({ body = Buffer.alloc(0) }) => {
      return { data: await images.add(body) }
    })

    scope.put<ImageRoute & Upload>(
      '/images/:id/thumbnail',
      { bodyLimit: maxThumbnailBytes, ...thumbnailOptions },
      async ({ params, query, body = Buffer.alloc(0) }) => {
        return { data: await images.setThumbnail(params.id, body, query.v) }
      },
    )
  })
}

function registerDownloadRoute(app: Service, { images }: StoreServices): void {
  let activeDownloads = 0

  app.post<{ Body: ImageDownload }>(
    '/images/download',
    routeOptions({
      schema: { body: ImageDownload },
      requires: 'stock',
      id: 'importImage',
      summary: 'Import an image from a URL',
      description:
        'The shop downloads up to 2 MiB within 20 seconds, and follows up to 5 redirects. It never connects to a private address. If the download fails, the reason is `INVALID` and the message says why.',
      response: dataEnvelope(ListingImage),
      errors: writeErrors,
    }),
    async ({ body }) => {
      if (activeDownloads >= maxConcurrentDownloads) {
        throw new BazaarError('OVERLOADED', `${maxConcurrentDownloads} images are already being downloaded; try again`)
      }

      activeDownloads++
      try {
        return { data: await images.add(await downloadImage(body.url)) }
      } finally {
        activeDownloads--
      }
    },
  )
}
