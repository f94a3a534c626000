using Akka.Actor;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// Calls the host's <see cref="IHubAdmission"/> with the timeout <c>admission-wait</c>. A timeout or an exception counts as a refusal.
/// </summary>
/// <param name="admission">The host's admission check.</param>
internal sealed partial class AdmissionService(IHubAdmission admission, IScheduler time, TimeSpan timeout, ILogger log)
{
    /// <summary>Whether only clients with the hub's shared token are admitted.</summary>
    public bool ChecksToken => admission is SharedTokenAdmission;

    /// <summary>Whether the sender of a request may use the hub.</summary>
    public async Task<HubVerdict> AdmitAsync(HttpContext http, HubVisitor visitor)
    {
        visitor.User = http.User;      // the host's middleware may have authenticated the client already
        HubVerdict verdict = await AskAsync(stop => admission.AdmitAsync(http, visitor, stop), http.RequestAborted);
        visitor.User = http.User;
        return verdict;
    }

    /// <summary>Whether a client may enter a network.</summary>
    public Task<HubVerdict> AdmitAsync(HubVisitor visitor, NetworkName network) =>
        AskAsync(stop => admission.AdmitToNetworkAsync(visitor, network, stop), CancellationToken.None);

    private async Task<HubVerdict> AskAsync(Func<CancellationToken, ValueTask<HubVerdict>> ask, CancellationToken aborted)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        using var alarm = new Cancelable(time);
        try
        {
            ValueTask<HubVerdict> answer = ask(over.Token);
            if (answer.IsCompletedSuccessfully)
                return answer.Result;
            time.Advanced.ScheduleOnce(timeout, over.Cancel, alarm);
            return await answer.AsTask().WaitAsync(over.Token);
        }
        catch (Exception fault)
        {
            // Fail closed, whatever the exception.
            if (!aborted.IsCancellationRequested)
                NoAnswer(log, admission.GetType().Name, timeout.TotalSeconds, fault);
            return HubVerdict.None;
        }
        finally
        {
            alarm.Cancel();
        }
    }

    /// <summary>The admission check failed or timed out, so the client was refused.</summary>
    /// <remarks>Check your <c>IHubAdmission</c> and the services that it calls.</remarks>
    [LoggerMessage(2001, LogLevel.Error, "{Admission} failed or did not decide within {Seconds} s; the client is refused")]
    private static partial void NoAnswer(ILogger log, string admission, double seconds, Exception fault);
}
