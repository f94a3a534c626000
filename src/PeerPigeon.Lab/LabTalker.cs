namespace PeerPigeon.Lab;

/// <summary>Makes a peer broadcast at an interval, without waiting for replies, until it is stopped or the peer exits.</summary>
internal sealed class LabTalker
{
    private readonly CancellationTokenSource _hush;
    private readonly List<string> _lines = [];
    private readonly List<Task> _answers = [];
    private readonly Task _talking;

    /// <param name="peer">The sending peer.</param>
    /// <param name="every">The interval between messages.</param>
    /// <param name="say">Sends one message and waits for the reply.</param>
    /// <param name="step">The step's number, which makes the texts unique.</param>
    /// <param name="stop">Cancels sending without waiting for replies.</param>
    public LabTalker(LabProcess peer, TimeSpan every, Func<string, Task> say, int step, CancellationToken stop)
    {
        _hush = CancellationTokenSource.CreateLinkedTokenSource(stop);
        _talking = TalkAsync(peer, every, say, step);
    }

    /// <summary>Stops sending, and waits for the outstanding replies.</summary>
    /// <returns>The texts of all messages sent.</returns>
    /// <exception cref="LabFault">The lab's message limit was exceeded.</exception>
    public async Task<IReadOnlyList<string>> HushAsync()
    {
        await _hush.CancelAsync();
        await _talking;
        await Task.WhenAll(_answers);
        _hush.Dispose();
        return _lines;
    }

    private async Task TalkAsync(LabProcess peer, TimeSpan every, Func<string, Task> say, int step)
    {
        while (!_hush.IsCancellationRequested && !peer.HasEnded && !_answers.Exists(answer => answer.IsFaulted))
        {
            _lines.Add($"line {_lines.Count + 1} ({peer.Name}, step {step})");
            _answers.RemoveAll(answer => answer.IsCompletedSuccessfully);
            _answers.Add(say(_lines[^1]));
            await Task.Delay(every, _hush.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
