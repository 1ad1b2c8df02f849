using System.Data;
using System.Data.Common;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Webhook.Outbox;

namespace Webhook.Tests.Outbox;

public sealed class ConnectionScopeTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly List<Owner> _owners = [];

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Each_injected_connection_is_closed_but_not_disposed_and_then_its_scope_ends()
    {
        await using var provider = CreateProvider(services => services.AddLessonOutbox(Inject));

        await provider.GetRequiredService<LessonOutbox>().CreateTableAsync();

        // For each table, one query has failed to find it, and one transaction has created it.
        Assert.Equal(4, _owners.Count);
        Assert.All(_owners, owner => Assert.Equal(ConnectionState.Closed, owner.StateAtEnd));
        Assert.All(_owners, owner => Assert.False(owner.IsConnectionDisposed));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_scope_ends_if_the_connection_cannot_be_created_or_opened(bool isCreated)
    {
        await using var provider = CreateProvider(services => services.AddLessonOutbox(scope =>
        {
            var connection = Inject(scope);
            connection.ConnectionString += ";Mode=ReadWrite";
            return isCreated ? connection : throw new SqliteException("No connection", 1);
        }));

        await Assert.ThrowsAsync<SqliteException>(() => provider.GetRequiredService<LessonOutbox>().CreateTableAsync());

        Assert.NotEmpty(_owners);
        Assert.All(_owners, owner => Assert.Equal(ConnectionState.Closed, owner.StateAtEnd));
    }

    [Fact]
    public async Task A_connection_from_a_plain_factory_is_disposed()
    {
        await using var provider = CreateProvider(services => services.AddLessonOutbox(() => CreateOwner().Connection));

        await provider.GetRequiredService<LessonOutbox>().CreateTableAsync();

        Assert.NotEmpty(_owners);
        Assert.All(_owners, owner => Assert.True(owner.IsConnectionDisposed));
    }

    private static DbConnection Inject(IServiceProvider scope) => scope.GetRequiredService<Owner>().Connection;

    private ServiceProvider CreateProvider(Func<IServiceCollection, IServiceCollection> addOutbox) =>
        addOutbox(new ServiceCollection().AddScoped(_ => CreateOwner())).BuildServiceProvider(validateScopes: true);

    private Owner CreateOwner()
    {
        var owner = new Owner(new SqliteConnection($"Data Source={_folder.File};Pooling=False"));
        _owners.Add(owner);
        return owner;
    }

    /// <summary>Keeps its connection, like a pooled <c>DbContext</c>. A scope can only dispose it asynchronously.</summary>
    private sealed class Owner : IAsyncDisposable
    {
        public Owner(DbConnection connection)
        {
            Connection = connection;
            connection.Disposed += (_, _) => IsConnectionDisposed = true;
        }

        public DbConnection Connection { get; }

        public bool IsConnectionDisposed { get; private set; }

        /// <summary>The connection's state when the scope ended; null until then.</summary>
        public ConnectionState? StateAtEnd { get; private set; }

        public ValueTask DisposeAsync()
        {
            StateAtEnd = Connection.State;
            return ValueTask.CompletedTask;
        }
    }
}
