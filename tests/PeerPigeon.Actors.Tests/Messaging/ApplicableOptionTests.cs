using System.Reflection;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

public sealed class ApplicableOptionTests : MessagingSpec
{
    private const string Durable = "AcceptChangedId CancelOnWorkTimeout DeduplicationKey MaxAttempts NotBefore OrderingKey StrictOrder WorkTimeout";

    private static readonly PropertyInfo[] Options = typeof(CallOptions).GetProperties(BindingFlags.Instance | BindingFlags.Public);

    private static readonly CallOptions Everything = new()
    {
        Timeout = TimeSpan.FromSeconds(5), Idempotent = true, IncludeAbsent = true, InGlobal = true, AcceptChangedId = true, DeduplicationKey = "key",
        MaxAttempts = 3, StrictOrder = true, WorkTimeout = TimeSpan.FromMinutes(1), CancelOnWorkTimeout = false,
        OrderingKey = "order", NotBefore = DateTimeOffset.UnixEpoch,
        Serializer = PayloadSerializer.NewtonsoftJson, Headers = new Dictionary<string, string>(StringComparer.Ordinal) { ["a"] = "b" },
    };

    private readonly TestPeer _caller, _worker;

    public ApplicableOptionTests()
    {
        _caller = Add("caller", mesh => mesh.StatePath = "disk");
        _worker = Add("worker");
        Serve(_worker);
        Pass(5);
    }

    [Fact]
    public void These_tests_set_every_call_option() =>
        Assert.All(Options, option => Assert.NotEqual(option.GetValue(CallOptions.Default), option.GetValue(Everything)));

    [Theory]
    [InlineData("publish", $"{Durable} Idempotent IncludeAbsent Timeout")]
    [InlineData("ask", $"{Durable} IncludeAbsent")]
    [InlineData("ask all", $"{Durable} Idempotent")]
    [InlineData("enqueue", "Idempotent InGlobal IncludeAbsent Timeout")]
    public void Call_refuses_each_option_that_does_not_apply(string call, string refused) => Assert.All(Options, option =>
    {
        CallOptions options = new();
        option.SetValue(options, option.GetValue(Everything));

        if (refused.Split(' ').Contains(option.Name))
            AssertRefused(option.Name, () => World.Run(() => CallAsync(call, options)));
        else
            World.Run(() => CallAsync(call, options));
    });

    [Fact]
    public void Broadcast_and_direct_message_refuse_the_options_of_the_other()
    {
        AssertRefused("AllowLegacyEncryption", () => World.Run(() => _caller.Mesh.SendMessageAsync("text", new() { AllowLegacyEncryption = true })));
        AssertRefused("Track", () => SendDirect(new() { Track = TimeSpan.FromSeconds(1) }));
        AssertRefused("Group", () => SendDirect(new() { Group = "team" }));

        void SendDirect(SendOptions options) => World.Run(() => _caller.Mesh.SendDirectMessageAsync(_worker.Id, "text", options));
    }

    [Fact]
    public void Subscription_and_handlers_refuse_the_options_of_the_others()
    {
        _worker.Mesh.HandleBatch<int>("batch", (_, _) => Task.CompletedTask, new() { MaxConcurrency = 2, MaxBatchSize = 10, MaxAttempts = 2 });

        AssertRefused("MaxConcurrency", () => Open(new() { MaxConcurrency = 2 }));
        AssertRefused("MaxAttempts", () => Open(new() { MaxAttempts = 2 }));
        AssertRefused("IsMonitor", () => Open(new() { IsMonitor = true, Group = "team" }));
        AssertRefused("MaxBatchSize", () => Serve(_worker, "single", options: new() { MaxBatchSize = 10 }));
        AssertRefused("Group", () => Serve(_worker, "single", options: new() { Group = "team" }));
        AssertRefused("InGlobal", () => Serve(_worker, "single", options: new() { Subscriber = "billing", InGlobal = true }));

        void Open(ReceiveOptions options) => _worker.Mesh.SubscribeAsync<int>("news", options);
    }

    private static void AssertRefused(string option, Action call) =>
        Assert.Contains($"Options.{option} does not apply", Assert.Throws<ArgumentException>(call).Message, StringComparison.Ordinal);

    private Task CallAsync(string call, CallOptions options) => call switch
    {
        "publish" => _caller.Mesh.PublishAsync("news", 1, options),
        "ask" => _caller.Mesh.AskAsync<string>(To.Any, "work", 1, options),
        "ask all" => _caller.Mesh.AskAllAsync<string>(To.All, "work", 1, options).ToListAsync().AsTask(),
        _ => _caller.Mesh.EnqueueAsync(To.Any, "work", 1, TimeSpan.FromHours(1), options),
    };
}
