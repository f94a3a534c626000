using System.Reflection;
using Akka.TestKit;

namespace PeerPigeon.TestKit.Tests;

/// <summary>Every waiting member of Akka.TestKit must be hidden, or it would wait in real time while nothing drives the system.</summary>
public sealed class MembersTests
{
    // Members that do not wait, or wait only for the test actor, which replies before Tell returns.
    private static readonly string[] Prompt =
    [
        "ActorOf", "ActorOfAsTestActorRef", "ActorOfAsTestFSMRef", "ActorSelection", "ChildActorOf", "ChildActorOfAsync", "CreateTestActor",
        "Dilated", "GetTimeoutOrDefault",
        "IgnoreMessages", "IgnoreNoMessages", "SetAutoPilot", "Unwatch", "UnwatchAsync", "Watch", "WatchAsync", "get_DefaultConfig",
        "get_FullDebugConfig", "get_HasMessages",
        "get_LastMessage", "get_LastSender", "get_Log", "get_Sys", "get_TestActor", "get_TestKitSettings",
    ];

    // Latches and barriers make threads wait for each other; a deterministic system has one.
    private static readonly string[] ForThreads = ["CreateTestBarrier", "CreateTestLatch"];

    [Theory, InlineData(typeof(DeterministicTestKit)), InlineData(typeof(DeterministicTestProbe))]
    public void Every_public_member_that_waits_is_in_virtual_time(Type kit)
    {
        string[] ours = [.. Members(kit).Where(member => member.DeclaringType == kit).Select(Signature)];

        string[] missing = [.. Members(typeof(TestKitBase))
            .Where(member => !Prompt.Contains(member.Name, StringComparer.Ordinal) && !ForThreads.Contains(member.Name, StringComparer.Ordinal))
            .Select(Signature)
            .Where(member => !ours.Contains(member, StringComparer.Ordinal) && !(kit == typeof(DeterministicTestProbe) && IsTheKits(member)))];

        Assert.Empty(missing);
    }

    // A probe neither creates probes nor terminates the system.
    private static bool IsTheKits(string member) =>
        member.StartsWith("CreateTestProbe", StringComparison.Ordinal) || member.StartsWith("Shutdown", StringComparison.Ordinal);

    private static MethodInfo[] Members(Type type) =>
        type.GetMethods(BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly);

    private static string Signature(MethodInfo member) => $"{member.Name}`{member.GetGenericArguments().Length}({string.Join(", ", member.GetParameters().Select(parameter => parameter.ParameterType.ToString()))})";
}
