# Build from the repository root: docker build --file docker/Dockerfile --tag webhook-actors .
# Needs BuildKit. The SDK runs natively and cross-compiles for --platform, because it does not work under emulation.
FROM --platform=$BUILDPLATFORM mcr.microsoft.com/dotnet/sdk:11.0 AS build
ARG TARGETARCH
ARG PetabridgeCmd=false
WORKDIR /source
# Copy the project files first, so that the restore layer stays cached until they change.
COPY global.json Directory.Build.props Directory.Packages.props ./
COPY src/Webhook.Cli/Webhook.Cli.csproj src/Webhook.Cli/
COPY src/Webhook.Delivery/Webhook.Delivery.csproj src/Webhook.Delivery/
COPY src/Webhook.Domain/Webhook.Domain.csproj src/Webhook.Domain/
COPY src/Webhook.Messages/Webhook.Messages.csproj src/Webhook.Messages/
COPY src/Webhook.Outbox/Webhook.Outbox.csproj src/Webhook.Outbox/
COPY src/Webhook.Persistence/Webhook.Persistence.csproj src/Webhook.Persistence/
COPY src/Webhook.Cluster/Webhook.Cluster.csproj src/Webhook.Cluster/
# --arch also enables ReadyToRun compilation for that architecture.
RUN dotnet restore src/Webhook.Cluster --arch ${TARGETARCH} -p:PetabridgeCmd=${PetabridgeCmd}
COPY .editorconfig ./
COPY hocon/ hocon/
COPY docs/receiving.md docs/receiver-reference.md docs/filters.md docs/certificates.md docs/
COPY docs/lesson.json docs/lesson.schema.json docs/
COPY docs/samples/receivers/ docs/samples/receivers/
COPY src/ src/
# Analyzers already run in CI.
RUN dotnet publish src/Webhook.Cluster --no-restore --arch ${TARGETARCH} --configuration Release --output /app -p:PetabridgeCmd=${PetabridgeCmd} -p:UseAppHost=false -p:RunAnalyzers=false

# Chiseled images have no shell or package manager. "extra" adds the time zone data needed to parse event dates.
FROM mcr.microsoft.com/dotnet/aspnet:11.0-resolute-chiseled-extra
WORKDIR /app
COPY --from=build /app ./
# The base image's non-root user. Kubernetes needs a numeric id to verify runAsNonRoot.
USER 1654
# Creates the SQLite folder owned by that user. A volume mounted there inherits the owner.
WORKDIR /app/data
WORKDIR /app
# Without diagnostics, a node writes only to its database, so the file system can be read-only.
# The base image's port is cleared because Http:Url sets it.
ENV DOTNET_EnableDiagnostics=0 ASPNETCORE_HTTP_PORTS=
EXPOSE 4053 8080
# Healthy means ready. After a crash of all nodes, a cluster takes up to a minute to form.
HEALTHCHECK --interval=15s --timeout=15s --start-period=120s CMD ["dotnet", "/app/Webhook.Cluster.dll", "health"]
# Exec form, so that SIGTERM reaches the node and starts a graceful shutdown.
ENTRYPOINT ["dotnet", "Webhook.Cluster.dll"]
