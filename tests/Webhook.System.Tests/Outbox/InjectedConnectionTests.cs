using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Webhook.Messages;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

public sealed class InjectedConnectionTests(ServiceDatabases databases) : IClassFixture<ServiceDatabases>
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_outbox_and_the_service_share_a_pool_of_contexts(bool usesFactory)
    {
        var database = await databases.NewAsync(ServiceDatabases.PostgreSql, TimeSpan.FromDays(2));
        await database.ExecuteAsync("CREATE TABLE attempts (id int)");
        await using var unopened = database.Connect();
        var cluster = new FakeLessonEventSender();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.ConfigureContainer(new DefaultServiceProviderFactory(new ServiceProviderOptions { ValidateScopes = true }));
        builder.Services.AddSingleton<ILessonEventSender>(cluster);
        if (usesFactory)
        {
            builder.Services.AddPooledDbContextFactory<DbContext>(options => options.UseNpgsql(unopened.ConnectionString));
        }
        else
        {
            builder.Services.AddDbContextPool<DbContext>(options => options.UseNpgsql(unopened.ConnectionString));
        }

        builder.Services.AddLessonOutbox(
            services => services.GetRequiredService<DbContext>().Database.GetDbConnection(),
            options => options.KeepAccepted = TimeSpan.FromDays(2));
        using var host = builder.Build();
        var outbox = host.Services.GetRequiredService<LessonOutbox>();
        // The first request gets the context that this call returns to the pool.
        await outbox.CreateTableAsync();
        await host.StartAsync();

        await Parallel.ForAsync(0, 50, async (id, cancellation) =>
        {
            await using var request = host.Services.CreateAsyncScope();
            var lessons = request.ServiceProvider.GetRequiredService<DbContext>().Database;
            await using var transaction = await lessons.BeginTransactionAsync(cancellation);
            await lessons.ExecuteSqlAsync($"INSERT INTO attempts VALUES ({id})", cancellation);
            await outbox.AddAsync(Lessons.Sample("customer-1", $"attempt-{id}"), transaction.GetDbTransaction(), cancellation);
            await transaction.CommitAsync(cancellation);
        });

        await database.UntilHandedOverAsync();
        await host.StopAsync();
        Assert.Equal(50, cluster.Rendered.Count);
        Assert.Equal(["50"], await database.ReadAsync("SELECT count(*) FROM attempts"));
    }

    [Theory]
    [InlineData(ServiceDatabases.PostgreSql)]
    [InlineData(ServiceDatabases.MariaDb)]
    public async Task A_connection_that_the_container_has_opened_is_used_as_it_is(string kind)
    {
        var database = await databases.NewAsync(kind);
        var cluster = new FakeLessonEventSender();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton<ILessonEventSender>(cluster);
        builder.Services.AddScoped(_ =>
        {
            var connection = database.Connect();
            connection.Open();
            return connection;
        });
        builder.Services.AddLessonOutbox(services => services.GetRequiredService<DbConnection>());
        using var host = builder.Build();
        var outbox = host.Services.GetRequiredService<LessonOutbox>();
        await outbox.CreateTableAsync();
        await host.StartAsync();

        await database.CommitAsync(outbox, Lessons.Sample("customer-1", "attempt-1"));

        await database.UntilHandedOverAsync();
        await host.StopAsync();
        Assert.Single(cluster.Rendered);
    }
}
