using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors;
using PeerPigeon.TestKit;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>A host with an outbox, and with a handler that books the numbers on <c>sales.*</c> through an inbox.</summary>
public sealed class Site(TestMachine machine, Database database)
{
    /// <summary>The topic of the events.</summary>
    public const string Paid = "order.paid";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    public TestMachine Machine => machine;

    public Database Database => database;

    public IPeerPigeonMesh Mesh => machine.Mesh;

    public To Address => To.Name(machine.Name);

    public MeshOutbox<Store> Outbox => machine.Services.GetRequiredService<MeshOutbox<Store>>();

    public Clock Clock { get; } = new();

    public TimeSpan PollInterval { get; set; } = Interval;

    public TimeSpan RetryDelay { get; set; } = 2 * Interval;

    public TimeSpan LeaseTimeout { get; set; } = TimeSpan.FromMilliseconds(500);

    public TimeSpan? KeepEvents { get; set; }

    /// <summary>Runs inside the effect, after the booking has been saved.</summary>
    public Action<TopicMessage<int>>? OnBooking { get; set; }

    /// <summary>Every delivery, including repetitions.</summary>
    public ConcurrentQueue<TopicMessage<int>> Received { get; } = [];

    public WarningLog Warnings { get; } = [];

    internal OutboxSender Sender =>
        database.Use(db => machine.Services.GetRequiredService<OutboxService<Store>>().SenderOf(new(machine.Services, Current: null), db).Sender);

    public async Task StartAsync()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        machine.Attach(builder);
        builder.Configuration["PeerPigeon:EnableDetailedErrors"] = "true";
        builder.Logging.AddProvider(Warnings);
        builder.Services.AddSingleton<TimeProvider>(Clock).AddPeerPigeon(builder.Configuration).AddScoped(_ => database.Open())
            .AddMeshInbox<Store>(inbox => inbox.ConsumerName = "bookkeeping")
            .AddMeshOutbox<Store>(outbox =>
            {
                outbox.PollInterval = PollInterval;
                outbox.RetryDelay = RetryDelay;
                outbox.LeaseTimeout = LeaseTimeout;
                outbox.KeepEvents = KeepEvents;
            })
            .AddMeshHandler("sales.*", BookAsync)
            .AddHealthChecks().AddMeshOutbox<Store>();
        IHost host = builder.Build();
        try
        {
            await host.StartAsync();
        }
        catch
        {
            host.Dispose();
            throw;
        }
    }

    public async Task SwitchAsync(string network)
    {
        await Mesh.DisconnectAsync();
        Mesh.SetNetworkName(network);
        await Mesh.ConnectAsync();
    }

    /// <summary>Saves one message for each number, in one transaction.</summary>
    public Guid[] Send(To to, IEnumerable<int> numbers, string topic = "sales.a", CallOptions? options = null) => database.Use(db =>
    {
        Guid[] ids = [.. numbers.Select(number => Outbox.Add(db, to, topic, number, options))];
        db.SaveChanges();
        return ids;
    });

    /// <summary>Books each number on <see cref="Paid"/> with an offset, through the inbox.</summary>
    public async Task<IAsyncDisposable> SubscribeAsync(string subscriber, int offset)
    {
        var inbox = machine.Services.GetRequiredService<MeshInbox<Store>>();
        IAsyncDisposable handler = Mesh.Handle<int, bool>(Paid, BookEventAsync, new ReceiveOptions { Subscriber = subscriber });
        await Mesh.Queue.WaitUntilSubscribedAsync().WaitAsync(DatabaseSpec.HangGuard);
        return handler;

        async Task<bool> BookEventAsync(int number, TopicMessage<int> message, CancellationToken cancel)
        {
            Received.Enqueue(message);
            OnBooking?.Invoke(message);
            await using Store db = database.Open();
            return await inbox.HandleAsync(db, message, token => db.AddAsync(new Booking(offset + number), token).AsTask(), cancel);
        }
    }

    public async Task<T> OperateAsync<T>(Func<MeshOutbox<Store>, Store, Task<T>> action)
    {
        await using Store db = database.Open();
        return await action(Outbox, db);
    }

    public async Task<HealthReportEntry> CheckHealthAsync() =>
        (await machine.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["peerpigeon-outbox"];

    private Task<bool> BookAsync(TopicMessage<int> sale, Store db, MeshInbox<Store> inbox, CancellationToken cancel)
    {
        Received.Enqueue(sale);
        return inbox.HandleAsync(
            db, sale,
            async token =>
            {
                db.Add(new Booking(sale.Value));
                await db.SaveChangesAsync(token);
                OnBooking?.Invoke(sale);
            },
            cancel);
    }
}

/// <summary>The system's clock with an error.</summary>
public sealed class Clock : TimeProvider
{
    public TimeSpan Error { get; set; }

    /// <summary>Time that seems to have passed, also for timestamps. It fires no timer.</summary>
    public TimeSpan Skipped { get; set; }

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Error + Skipped;

    public override long GetTimestamp() => base.GetTimestamp() + (long)(Skipped.TotalSeconds * TimestampFrequency);
}
