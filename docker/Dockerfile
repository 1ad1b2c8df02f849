# Build from the repository's root: docker build --file docker/Dockerfile --tag webhook-actors .
FROM mcr.microsoft.com/dotnet/sdk:10.0 AS build
ARG PetabridgeCmd=false
WORKDIR /source
# The project files first: packages are restored again only when these change.
COPY global.json Directory.Build.props Directory.Packages.props ./
COPY src/Webhook.Cli/Webhook.Cli.csproj src/Webhook.Cli/
COPY src/Webhook.Delivery/Webhook.Delivery.csproj src/Webhook.Delivery/
COPY src/Webhook.Domain/Webhook.Domain.csproj src/Webhook.Domain/
COPY src/Webhook.Messages/Webhook.Messages.csproj src/Webhook.Messages/
COPY src/Webhook.Outbox/Webhook.Outbox.csproj src/Webhook.Outbox/
COPY src/Webhook.Persistence/Webhook.Persistence.csproj src/Webhook.Persistence/
COPY src/Webhook.Cluster/Webhook.Cluster.csproj src/Webhook.Cluster/
# For the processor that it runs on, x64 or Arm, the program is compiled ahead of time.
RUN dotnet restore src/Webhook.Cluster --use-current-runtime -p:PetabridgeCmd=${PetabridgeCmd}
COPY .editorconfig ./
COPY hocon/ hocon/
COPY docs/receiving.md docs/lesson.json docs/lesson.schema.json docs/
COPY src/ src/
# The gate has analysed the code; the image need not do so again.
RUN dotnet publish src/Webhook.Cluster --no-restore --use-current-runtime --configuration Release --output /app -p:PetabridgeCmd=${PetabridgeCmd} -p:UseAppHost=false -p:RunAnalyzers=false

# Chiselled: no shell and no package manager. "extra" has the time zones that dates of events may name.
FROM mcr.microsoft.com/dotnet/aspnet:10.0-noble-chiseled-extra
WORKDIR /app
COPY --from=build /app ./
# The image's own user, not root; a number, so that Kubernetes can check it.
USER 1654
# The place of a single node's database: that user's, and so is a volume that is mounted there.
WORKDIR /app/data
WORKDIR /app
# Nothing is written beside the database, so the file system may be read-only. The base image names a port, too; the node's setting counts.
ENV DOTNET_EnableDiagnostics=0 ASPNETCORE_HTTP_PORTS=
EXPOSE 4053 8080
# No shell in between: SIGTERM reaches the node, which hands over and leaves.
ENTRYPOINT ["dotnet", "Webhook.Cluster.dll"]
