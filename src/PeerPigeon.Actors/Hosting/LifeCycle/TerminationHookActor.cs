using Akka.Actor;
using Akka.Dispatch.SysMsg;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors;

/// <summary>Runs a task after the last user actor has stopped, and keeps the system actors alive until it completes.</summary>
internal sealed class TerminationHookActor(Func<Task> run) : UntypedActor
{
    public static void Register(ExtendedActorSystem system, string name, Func<Task> run) => system.SystemGuardian.Tell(
        RegisterTerminationHook.Instance, system.SystemActorOf(ActorFactory<TerminationHookActor>.Props(() => new(run)), name));

    protected override void OnReceive(object message)
    {
        if (message is TerminationHook)
            _ = RunAsync(Sender, Self);
        else
            Unhandled(message);
    }

    private async Task RunAsync(IActorRef guardian, IActorRef self)
    {
        try
        {
            await run();
        }
        finally
        {
            guardian.Tell(TerminationHookDone.Instance, self);
        }
    }
}
