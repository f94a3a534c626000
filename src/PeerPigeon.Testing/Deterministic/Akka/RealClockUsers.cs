using System.Reflection;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Streams.Implementation.Fusing;
using Akka.Streams.Stage;

namespace PeerPigeon.TestKit;

/// <summary>Refuses the parts of Akka.NET whose behaviour depends on the real clock, because a run with them would give a wrong verdict.</summary>
internal sealed class RealClockUsers(DrivingThread driver)
{
    private const BindingFlags Private = BindingFlags.Instance | BindingFlags.NonPublic;
    private const string Watchdog = "use CompletionTimeout, TakeWithin, or the ReceiveTimeout of an actor";

    private static readonly FieldInfo Active = typeof(ActorGraphInterpreter).GetField("_activeInterpreters", Private)!;
    private static readonly FieldInfo Logics = typeof(GraphInterpreterShell).GetField("_logics", Private)!;

    private static readonly (string Type, string Name, string Remedy)[] Known =
    [
        ("Akka.Streams.Implementation.Idle`", "IdleTimeout", Watchdog),
        ("Akka.Streams.Implementation.IdleTimeoutBidi`", "BidirectionalIdleTimeout", Watchdog),
        ("Akka.Streams.Implementation.BackpressureTimeout`", "BackpressureTimeout", Watchdog),
        ("Akka.Streams.Implementation.IdleInject`", "KeepAlive", "merge the stream with Source.Tick"),
        ("Akka.Streams.Implementation.Throttle`", "Throttle", "zip the stream with Source.Tick"),
        ("Akka.Streams.Implementation.Fusing.Delay`", "Delay", "use SelectAsync with Task.Delay(delay, time)"),
        ("Akka.Streams.Extra.Timed", "Timed", "measure with TimeProvider.GetTimestamp"),
        ("Akka.Streams.Dsl.RestartWithBackoffLogic`", "RestartSource, RestartFlow or RestartSink", "run the stream below a BackoffSupervisor"),
        ("Akka.Persistence.AtLeastOnceDelivery", "AtLeastOnceDelivery", "send durable messages, or redeliver with a timer of the actor"),
    ];

    private readonly ConditionalWeakTable<GraphInterpreterShell, object?> _checked = [];

    /// <summary>Call it for each new actor.</summary>
    public void CheckActor(Props props)
    {
        Check(props.Type);
        CheckShells(props.Arguments.OfType<GraphInterpreterShell>());
    }

    /// <summary>Call it after each turn of an actor that runs streams, which may have begun a substream.</summary>
    public void CheckStreams(ActorBase? actor)
    {
        if (actor is ActorGraphInterpreter && Active.GetValue(actor) is IEnumerable<GraphInterpreterShell> shells)
            CheckShells(shells);
    }

    private void CheckShells(IEnumerable<GraphInterpreterShell> shells)
    {
        foreach (GraphInterpreterShell shell in shells.Where(shell => _checked.TryAdd(shell, null)))
            Array.ForEach((GraphStageLogic[])Logics.GetValue(shell)!, logic => Check(logic.GetType()));
    }

    private void Check(Type used)
    {
        for (Type? type = used; type is not null; type = type.BaseType)
        {
            string name = (type.IsGenericType ? type.GetGenericTypeDefinition() : type).FullName!;
            if (Array.Find(Known, known => name.StartsWith(known.Type, StringComparison.Ordinal)) is ({ }, var feature, var remedy))
                driver.Fail($"Akka.NET's {feature} reads the real clock, so it is wrong in virtual time; {remedy}, or test it in a RealTimeWorld");
        }
    }
}
