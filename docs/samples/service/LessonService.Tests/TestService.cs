using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Messages;

namespace LessonService.Tests;

/// <summary>Runs the service's Program.cs with a fake sender and a database of its own.</summary>
public sealed class TestService : WebApplicationFactory<Program>
{
    private readonly string _folder = Directory.CreateTempSubdirectory().FullName;

    public FakeLessonEventSender Sender { get; } = new();

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        if (Directory.Exists(_folder))
        {
            Directory.Delete(_folder, recursive: true);
        }
    }

    protected override void ConfigureWebHost(IWebHostBuilder builder)
    {
        // Without pooling, no connection keeps the file open after the test.
        builder.UseSetting("ConnectionStrings:Lessons", $"Data Source={Path.Combine(_folder, "lessons.db")};Pooling=false");
        builder.ConfigureTestServices(services => services.AddSingleton<ILessonEventSender>(Sender));
    }
}
