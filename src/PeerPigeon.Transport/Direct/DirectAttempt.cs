using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>One side of a direct-link handshake. It runs as a single async flow, so observer callbacks never overlap.</summary>
internal sealed class DirectAttempt : ILinkAttempt, IDiagnosableAttempt
{
    private readonly TaskCompletionSource<DirectAnswer> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stop;
    private readonly CancellationToken _stopping;
    private readonly DirectLinkTransport _transport;
    private readonly LinkHandshake _handshake;
    private readonly ILinkAttemptObserver _observer;
    private readonly string _id;
    private int _ended;
    private DirectLink? _opened;
    private volatile string? _fault;
    private bool _isOffer;

    public DirectAttempt(DirectLinkTransport transport, LinkHandshake handshake, ILinkAttemptObserver observer)
    {
        _transport = transport;
        _handshake = handshake;
        _observer = observer;
        _id = transport.Handshaker.NewSecret(16);
        _stop = new(transport.Options.HandshakeTimeout, transport.Time);
        _stopping = _stop.Token;   // cached: the source may be disposed before the flow ends
    }

    public void Offer()
    {
        _isOffer = true;
        _ = RunAsync(OfferAsync);
    }

    public void Answer(RawJson offer) => _ = RunAsync(() => AnswerAsync(offer));

    public void OnSignal(SignalKind kind, RawJson data)
    {
        if (kind != SignalKind.Answer)
            return;
        if (DirectAnswer.TryRead(data, out DirectAnswer? answer, out _) && answer.Attempt == _id)
            _answer.TrySetResult(answer);
    }

    public LinkDiagnosis Diagnose() =>
        _isOffer && _fault is null && !_answer.Task.IsCompleted ? LinkDiagnosis.NoAnswer : DirectLinkTransport.Diagnose(_fault);

    public void Dispose()
    {
        if (TryEnd())
        {
            _stop.Cancel();
            _stop.Dispose();
        }
        else
        {
            Volatile.Read(ref _opened)?.Close("abandoned");
        }
    }

    private async Task RunAsync(Func<Task<DirectLink>> flow)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        DirectLink? link = null;
        string fault = "";
        try
        {
            link = await flow();
            _transport.Adopt(link);
            Volatile.Write(ref _opened, link);
        }
        catch (OperationCanceledException)
        {
            fault = $"no link to {_handshake.Remote} within {_transport.Options.HandshakeTimeout.TotalSeconds} s";
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            _fault = fault = e.Message;   // the observer must learn of every failure, also one in the application's code
        }

        bool isFirstToEnd = TryEnd();
        _transport.Forget(this);
        if (!isFirstToEnd)
        {
            link?.Close("abandoned");
            return;
        }

        _stop.Dispose();
        if (link is not null)
        {
            _observer.OnOpened(link);
            return;
        }

        _transport.Counters.Failed();
        _observer.OnFailed(fault);
    }

    /// <summary>Returns true for exactly one caller, the completed flow or Dispose. Only that caller disposes the token source.</summary>
    private bool TryEnd() => Interlocked.Exchange(ref _ended, 1) == 0;

    private async Task<DirectLink> OfferAsync()
    {
        DirectListener? listener = await _transport.ListenerAsync();
        DirectTicket? ticket = Issue(listener);
        DirectLink? link = null;
        try
        {
            Emit(SignalKind.Offer, new DirectOffer(_id, ticket?.Token ?? _transport.Handshaker.NewSecret(32), [.. ticket?.Urls ?? []])
            {
                Component = _handshake.Component,
                Need = _handshake.Need,
            });
            if (ticket is not null && await Task.WhenAny(ticket.Link, _answer.Task).WaitAsync(_stopping) == ticket.Link)
                return link = await ticket.Link;

            DirectAnswer answer = await _answer.Task.WaitAsync(_stopping);
            if (!answer.Accepted)
                throw new IOException($"declined: {answer.Reason ?? "no reason given"}");
            if (answer.Token is { } token && answer.Urls.Length > 0 && (ticket is null || ticket.TryClaim()))
                return link = await DialAsync(answer.Urls, token);
            return ticket is null ? throw new IOException("neither side listens") : link = await ticket.Link.WaitAsync(_stopping);
        }
        finally
        {
            Withdraw(listener, ticket, link);
        }
    }

    private async Task<DirectLink> AnswerAsync(RawJson data)
    {
        if (!DirectOffer.TryRead(data, out DirectOffer? offer, out Rejection rejection))
            throw new IOException($"malformed direct offer: {rejection.Detail}");
        (DirectLink? link, string reason, bool isFinal) = await _transport.Dialer.DialAsync(offer.Urls, offer.Token, _handshake, _stopping);
        if (link is not null)
        {
            Emit(SignalKind.Answer, new DirectAnswer(offer.Attempt, Accepted: true) { Component = _handshake.Component });
            return link;
        }

        DirectListener? listener = isFinal ? null : await _transport.ListenerAsync();
        DirectTicket? ticket = Issue(listener);
        try
        {
            if (ticket is null)
            {
                Emit(SignalKind.Answer, new DirectAnswer(offer.Attempt, Accepted: false) { Reason = DirectLinkTransport.UnreachableReason });
                throw new IOException($"cannot connect to the offering peer ({reason})");
            }

            Emit(SignalKind.Answer, new DirectAnswer(offer.Attempt, Accepted: true)
            {
                Token = ticket.Token,
                Urls = [.. ticket.Urls],
                Component = _handshake.Component,
            });
            return link = await ticket.Link.WaitAsync(_stopping);
        }
        finally
        {
            Withdraw(listener, ticket, link);
        }
    }

    private async Task<DirectLink> DialAsync(ImmutableArray<Uri> urls, string token)
    {
        (DirectLink? link, string reason, _) = await _transport.Dialer.DialAsync(urls, token, _handshake, _stopping);
        return link ?? throw new IOException($"cannot connect to the answering peer ({reason})");
    }

    private DirectTicket? Issue(DirectListener? listener) => listener is null
        ? null
        : listener.Issue(_handshake)
            ?? throw new IOException($"{_transport.Options.MaxWaiting} handshakes are already pending (max-waiting); try later or raise it");

    private static void Withdraw(DirectListener? listener, DirectTicket? ticket, DirectLink? taken)
    {
        if (listener is null || ticket is null)
            return;
        // Abandon it first, so that a caller who has already found the ticket cannot claim it once it is withdrawn.
        if (taken is null || !ticket.Link.IsCompletedSuccessfully)
            ticket.Abandon();
        listener.Withdraw(ticket);
    }

    private void Emit(SignalKind kind, SignalData data)
    {
        if (Volatile.Read(ref _ended) == 0)
            _observer.OnEmit(kind, data.ToJson());
    }
}
