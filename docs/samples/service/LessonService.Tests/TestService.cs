using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Messages;

namespace LessonService.Tests;

/// <summary>Runs the service's Program.cs with a fake sender and a database of its own.</summary>
public sealed class TestService : WebApplicationFactory<Program>
{
    // The database exists for as long as this connection is open. The service and its outbox open their own connections.
    private readonly SqliteConnection _database = new($"Data Source={Guid.NewGuid()};Mode=Memory;Cache=Shared");

    public FakeLessonEventSender Sender { get; } = new();

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        await _database.DisposeAsync();
    }

    protected override void ConfigureWebHost(IWebHostBuilder builder)
    {
        // Otherwise every test would take a file watcher, of which Linux allows each user only a few.
        builder.UseSetting("hostBuilder:reloadConfigOnChange", "false");

        _database.Open();
        builder.UseSetting("ConnectionStrings:Lessons", _database.ConnectionString);
        builder.ConfigureTestServices(services => services.AddSingleton<ILessonEventSender>(Sender));
    }
}
