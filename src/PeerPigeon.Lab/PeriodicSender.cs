namespace PeerPigeon.Lab;

/// <summary>Makes a peer broadcast at an interval, without waiting for replies, until it is stopped or the peer exits.</summary>
internal sealed class PeriodicSender
{
    private readonly CancellationTokenSource _stopping;
    private readonly List<string> _texts = [];
    private readonly List<Task> _replies = [];
    private readonly Task _sending;

    /// <param name="interval">The interval between messages.</param>
    /// <param name="send">Sends one message and waits for the reply.</param>
    /// <param name="step">The step's number, which makes the texts unique.</param>
    /// <param name="stop">Cancels sending without waiting for replies.</param>
    public PeriodicSender(LabProcess peer, TimeSpan interval, Func<string, Task> send, int step, CancellationToken stop)
    {
        _stopping = CancellationTokenSource.CreateLinkedTokenSource(stop);
        _sending = SendAsync(peer, interval, send, step);
    }

    /// <summary>Stops sending, and waits for the outstanding replies.</summary>
    /// <returns>The texts of all messages sent.</returns>
    /// <exception cref="LabException">The lab's message limit was exceeded.</exception>
    public async Task<IReadOnlyList<string>> StopAsync()
    {
        await _stopping.CancelAsync();
        await _sending;
        await Task.WhenAll(_replies);
        _stopping.Dispose();
        return _texts;
    }

    private async Task SendAsync(LabProcess peer, TimeSpan interval, Func<string, Task> send, int step)
    {
        while (!_stopping.IsCancellationRequested && !peer.HasEnded && !_replies.Exists(reply => reply.IsFaulted))
        {
            _texts.Add($"line {_texts.Count + 1} ({peer.Name}, step {step})");
            _replies.RemoveAll(reply => reply.IsCompletedSuccessfully);
            _replies.Add(send(_texts[^1]));
            await Task.Delay(interval, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
