using System.Reflection;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>A new option of <see cref="CallOptions"/> fails here until the outbox stores it, or it is listed as excluded.</summary>
[Trait("Tier", "Commit")]
public sealed class StoredOptionsTests(Postgres postgres) : DatabaseSpec(postgres)
{
    private static readonly Dictionary<string, object> Stored = new()
    {
        [nameof(CallOptions.AcceptChangedId)] = true,
        [nameof(CallOptions.CancelOnWorkTimeout)] = false,
        [nameof(CallOptions.Headers)] = new Dictionary<string, string> { ["till"] = "3" },
        [nameof(CallOptions.MaxAttempts)] = 3,
        [nameof(CallOptions.OrderingKey)] = "order-7",
        [nameof(CallOptions.StrictOrder)] = true,
        [nameof(CallOptions.WorkTimeout)] = TimeSpan.FromSeconds(7),
    };

    private static readonly string[] Excluded =
    [
        // Add applies these itself.
        nameof(CallOptions.DeduplicationKey), nameof(CallOptions.NotBefore), nameof(CallOptions.Serializer),

        // No durable message uses these.
        nameof(CallOptions.Idempotent), nameof(CallOptions.IncludeAbsent), nameof(CallOptions.InGlobal),

        // It limits a call, and the relay keeps trying.
        nameof(CallOptions.Timeout),
    ];

    [Fact]
    public void Every_option_is_stored_or_knowingly_excluded()
    {
        IEnumerable<string> options = typeof(CallOptions).GetProperties(BindingFlags.Public | BindingFlags.Instance).Select(option => option.Name);

        Assert.Equal(options.Order(StringComparer.Ordinal), Stored.Keys.Concat(Excluded).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Each_stored_option_comes_back_from_its_row()
    {
        Site shop = await StartSiteAsync("shop");

        foreach ((string name, object value) in Stored)
        {
            PropertyInfo option = typeof(CallOptions).GetProperty(name)!;
            CallOptions given = new();
            Assert.NotEqual(value, option.GetValue(given));
            option.SetValue(given, value);

            shop.Send(To.Tag("role", "absent"), [1], options: given);

            OutboxMessage row = shop.Database.Outbox[^1];
            Assert.Equal(option.GetValue(given), option.GetValue(StoredOptions.Parse(row.Options).ToCallOptions(row, network: default)));
        }
    }
}
