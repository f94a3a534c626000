using System.Diagnostics;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>The result of <c>SubscribeAsync</c>. Each enumeration registers a <see cref="Subscription"/> and deserializes its messages.</summary>
internal sealed class SubscriptionReader<T>(MessagingView view, string pattern, ReceiveOptions options, CancellationToken stop)
    : IAsyncEnumerable<TopicMessage<T>>
{
    public IAsyncEnumerator<TopicMessage<T>> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
        new Enumerator(view, new Subscription(pattern, options), stop, cancellationToken);

    // Not an async iterator: Activity.Current reaches the body of the caller's loop only if a synchronous member sets it.
    private sealed class Enumerator : IAsyncEnumerator<TopicMessage<T>>
    {
        private readonly MessagingView _view;
        private readonly Subscription _subscription;
        private readonly CancellationToken _callToken, _loopToken;
        private readonly CancellationTokenSource _ended;
        private TopicMessage<T>? _current;
        private Delivery? _delivery;
        private Activity? _span;
        private long? _started;

        public Enumerator(MessagingView view, Subscription subscription, CancellationToken callToken, CancellationToken loopToken)
        {
            _view = view;
            _subscription = subscription;
            _callToken = callToken;
            _loopToken = loopToken;
            _ended = CancellationTokenSource.CreateLinkedTokenSource(callToken, loopToken, view.Ending.Answers);
            view.Endpoints.Add(subscription);
            view.EarlyStart.OnReader();
            _ended.Token.UnsafeRegister(_ => Close(), null);
        }

        public TopicMessage<T> Current
        {
            get
            {
                if (_delivery is not null && _span is null)
                {
                    _span = ConsumerSpans.Start(_delivery);
                    _current = _current!.In(_span);
                }

                return _current!;
            }
        }

        public ValueTask<bool> MoveNextAsync()
        {
            EndMessage(ReplyStatus.Ok);
            return ReadAsync();
        }

        public ValueTask DisposeAsync()
        {
            EndMessage(ReplyStatus.Failed);
            Close();
            _ended.Dispose();
            return default;
        }

        private async ValueTask<bool> ReadAsync()
        {
            long missed = 0;
            do
            {
                ThrowIfCancelled();
                if (_subscription.TryTake(ref missed) is not { } delivery)
                    continue;
                try
                {
                    TopicMessage<T> message = delivery.Read<T>(_view.Serializer.Or(_subscription.Options.Serializer), _subscription);
                    _current = missed == 0 ? message : message with { Missed = missed };
                    _delivery = delivery;
                    _started = MessagingMeters.StartProcessing();
                    delivery.Context.Count(MessagingEvent.Delivered);
                    return true;
                }
                catch (MeshException error)
                {
                    missed++;
                    delivery.Completion?.TrySetResult(_view.Errors.OnUnreadable(error, delivery));
                    delivery.Context.ReportMissed(_subscription.Pattern, 1, $"from {delivery.Sender}, {error.Message}");
                }
            }
            while (await _subscription.WaitToReadAsync());

            ThrowIfCancelled();
            return false;
        }

        // The subscription is withdrawn first, so that the messages that it returns are not sent to it again.
        private void Close()
        {
            _view.Endpoints.Remove(_subscription);
            _subscription.Close();
        }

        private void ThrowIfCancelled()
        {
            _callToken.ThrowIfCancellationRequested();
            _loopToken.ThrowIfCancellationRequested();
        }

        private void EndMessage(ReplyStatus status)
        {
            if (_delivery is null)
                return;
            // Leaving the loop is an error only for a durable message, which is then delivered again.
            string? errorType = status == ReplyStatus.Failed && _delivery.MessageId is not null ? MeshErrors.Cancelled : null;
            MessagingMeters.EndProcessing(_started, _subscription, _delivery, isRequest: false, errorType);
            _delivery.Completion?.TrySetResult(new SessionMessage.Reply(0, status));
            _span?.Dispose();
            _span = null;
            _delivery = null;
        }
    }
}
