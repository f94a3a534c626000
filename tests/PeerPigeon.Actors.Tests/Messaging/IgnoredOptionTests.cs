using System.Reflection;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

public sealed class IgnoredOptionTests : MessagingSpec
{
    private const string Durable = "AcceptChangedId CancelOnWorkTimeout DeduplicationKey MaxAttempts NotBefore OrderingKey StrictOrder WorkTimeout";

    private static readonly CallOptions Everything = new()
    {
        Timeout = TimeSpan.FromSeconds(5), Idempotent = true, IncludeAbsent = true, InGlobal = true, AcceptChangedId = true, DeduplicationKey = "key",
        MaxAttempts = 3, StrictOrder = true, WorkTimeout = TimeSpan.FromMinutes(1), CancelOnWorkTimeout = false,
        OrderingKey = "order", NotBefore = DateTimeOffset.UnixEpoch,
        Serializer = PayloadSerializer.NewtonsoftJson, Headers = new Dictionary<string, string>(StringComparer.Ordinal) { ["a"] = "b" },
    };

    private readonly TestPeer _caller, _worker;
    private readonly RecordedWarnings _warnings;

    public IgnoredOptionTests()
        : base("akka { loglevel = WARNING, loggers = [], stdout-loglevel = OFF }")
    {
        _caller = Add("caller", mesh => mesh.StatePath = "disk");
        _worker = Add("worker");
        Serve(_worker);
        Pass(5);
        _warnings = new RecordedWarnings(World);
    }

    [Fact]
    public void These_tests_set_every_call_option() => Assert.All(
        typeof(CallOptions).GetProperties(BindingFlags.Instance | BindingFlags.Public),
        option => Assert.NotEqual(option.GetValue(CallOptions.Default), option.GetValue(Everything)));

    [Theory]
    [InlineData("publish", $"{Durable} Idempotent IncludeAbsent Timeout")]
    [InlineData("ask", $"{Durable} IncludeAbsent")]
    [InlineData("ask all", $"{Durable} Idempotent")]
    [InlineData("enqueue", "Idempotent InGlobal IncludeAbsent Timeout")]
    public void Call_succeeds_and_reports_each_unused_option_once(string call, string unused)
    {
        World.Run(() => CallAsync(call, CallOptions.Default));
        Assert.Empty(Reported());

        World.Run(() => CallAsync(call, Everything));
        World.Run(() => CallAsync(call, Everything));

        Assert.Equivalent(unused.Split(' '), Reported(), strict: true);
    }

    [Fact]
    public void Broadcast_and_direct_message_report_the_options_of_the_other()
    {
        SendOptions both = new() { Track = TimeSpan.FromSeconds(1), AllowLegacyEncryption = true };

        World.Run(() => _caller.Mesh.SendMessageAsync("text", both));
        Assert.Equal(["AllowLegacyEncryption"], Reported());

        World.Run(() => _caller.Mesh.SendDirectMessageAsync(_worker.Id, "text", both with { Group = "team" }));
        Assert.Equal(["AllowLegacyEncryption", "Track", "Group"], Reported());
    }

    [Fact]
    public void Subscription_and_handlers_report_the_options_of_the_others()
    {
        ReceiveOptions all = new() { MaxConcurrency = 2, MaxBatchSize = 10, Group = "team" };

        _worker.Mesh.HandleBatch<int>("batch", (_, _) => Task.CompletedTask, all with { Group = null });
        Assert.Empty(Reported());

        Subscribe<int>(_worker, "news", all);
        Pass(1);
        Serve(_worker, "single", options: all);
        Assert.Equal(["MaxConcurrency", "MaxBatchSize", "MaxBatchSize", "Group"], Reported());
    }

    private Task CallAsync(string call, CallOptions options) => call switch
    {
        "publish" => _caller.Mesh.PublishAsync("news", 1, options),
        "ask" => _caller.Mesh.AskAsync<string>(To.Any, "work", 1, options),
        "ask all" => _caller.Mesh.AskAllAsync<string>(To.All, "work", 1, options).ToListAsync().AsTask(),
        _ => EnqueueAsync(options),
    };

    // These three options exclude each other.
    private async Task EnqueueAsync(CallOptions options)
    {
        CallOptions[] variants =
        [
            options with { OrderingKey = null, NotBefore = null },
            options with { StrictOrder = false, NotBefore = null },
            options with { StrictOrder = false, OrderingKey = null },
        ];
        foreach (CallOptions variant in variants)
            await _caller.Mesh.EnqueueAsync(To.Any, "work", 1, TimeSpan.FromHours(1), variant);
    }

    // Each warning begins with the option, as in "CallOptions.Timeout has no effect".
    private string[] Reported() => [.. _warnings.Of(MeshLog.OptionIgnored).Select(warning => warning.Split('.', ' ')[1])];
}
