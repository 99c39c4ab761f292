# A public site with its store. From the repository's root:
#   docker build -f signaling/Dockerfile -t lull .
#   docker run -e PUBLIC_URL=https://lull.example -v lull:/data -p 127.0.0.1:8787:8787 -p 8787:8787/udp lull
FROM node:22-slim AS build
WORKDIR /source
COPY . .
RUN npm run wheels -- --clients && npm pack --ignore-scripts
# Only the package, with the locked versions of its dependencies.
RUN tar -xzf lull-*.tgz && cp package-lock.json package/ \
  && cd package && npm ci --omit=dev --ignore-scripts

FROM node:22-slim
COPY --from=build /source/package /opt/lull
COPY --from=build /source/dist/wheels /opt/lull/dist/wheels
RUN install -d -o node -g node /data && ln -s /opt/lull/web/terminal/lull.mjs /usr/local/bin/lull
USER node
ENV HOST=::
EXPOSE 8787 8787/udp
# Unlike a named volume, a new bind mount belongs to root.
CMD test -w /data || { echo "/data is not writable. Give its folder to the user 1000: chown 1000 <folder>" >&2; exit 1; }; \
  exec lull start --public "$PUBLIC_URL" --directory /data
