using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Event;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Polls the certificate files, because Akka.Remote asks for the certificate on the connection path, where nothing may block.</summary>
internal sealed class CertificateReloadActor(CertificateFiles files, TimeSpan interval) : UntypedActor, IWithTimers
{
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private string? _loggedProblem;

    public static Props Props(CertificateFiles files, TimeSpan interval) => Akka.Actor.Props.Create<CertificateReloadActor>(files, interval);

    private sealed record Poll
    {
        public static readonly Poll Instance = new();
    }

    private sealed record Polled(bool HasChanged, string? Problem);

    /// <inheritdoc />
    public ITimerScheduler Timers { get; set; } = null!;

    /// <inheritdoc />
    protected override void PreStart() => PollLater();

    /// <inheritdoc />
    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Poll: OnPoll(); break;
            case Polled m: OnPolled(m); break;
            default: Unhandled(message); break;
        }
    }

    // On the thread pool: a file system that hangs must not keep the process from stopping.
    private void OnPoll() => Task.Run(() => files.Reload(TimeProvider.System.GetUtcNow())).PipeTo(
        Self, success: static hasChanged => new Polled(hasChanged, null), failure: static fault => new Polled(false, fault.Message));

    private void OnPolled(Polled polled)
    {
        X509Certificate2 own = files.Current.Own;
        if (polled.HasChanged)
            HubLog.CertificateReloaded(_log, own.Subject, own.NotAfter.ToUniversalTime(), files.Current.Authorities.Count);
        else if (polled.Problem is { } problem && problem != _loggedProblem)
            HubLog.CertificateNotReloaded(_log, problem);
        _loggedProblem = polled.Problem;
        PollLater();
    }

    private void PollLater() => Timers.StartSingleTimer(nameof(Poll), Poll.Instance, interval);
}
