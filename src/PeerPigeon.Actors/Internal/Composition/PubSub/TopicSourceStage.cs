using Akka.Streams;
using Akka.Streams.Implementation.Fusing;
using Akka.Streams.Stage;
using PeerPigeon.Actors.Internal.Features.Messaging;

namespace PeerPigeon.Actors.Internal.Composition.PubSub;

/// <summary>Emits the messages of a subscription on demand.</summary>
/// <remarks><c>Source.From</c> resumes on the thread pool, which would take a test out of virtual time.</remarks>
internal sealed class TopicSourceStage<T>(SubscriptionReader<T> messages) : GraphStage<SourceShape<TopicMessage<T>>>
{
    public override SourceShape<TopicMessage<T>> Shape { get; } = new(new Outlet<TopicMessage<T>>("MeshTopic.out"));

    protected override GraphStageLogic CreateLogic(Attributes inheritedAttributes) => new Logic(Shape, messages);

    private sealed class Logic : OutGraphStageLogic
    {
        private readonly SubscriptionReader<T> _messages;
        private readonly Action<TopicMessage<T>?> _onRead;
        private readonly Action _confirm;
        private IAsyncEnumerator<TopicMessage<T>>? _reader;
        private string? _unknownStage;      // until it has been logged
        private bool _isDurable;

        public Logic(SourceShape<TopicMessage<T>> shape, SubscriptionReader<T> messages) : base(shape)
        {
            _messages = messages;
            _onRead = GetAsyncCallback<TopicMessage<T>?>(message =>
            {
                _isDurable = message?.MessageId is not null;
                if (_unknownStage is not null && message?.Handle.Delivery is { } durable)
                {
                    MeshLog.SourceConfirmsOnDemand.To(durable.Context.Log, _unknownStage, message.Topic, "if it holds elements");
                    _unknownStage = null;
                }

                if (message is null)
                    CompleteStage();
                else
                    Push(shape.Outlet, message);
            });
            _confirm = GetAsyncCallback(Confirm);
            SetHandler(shape.Outlet, this);
        }

        // The interpreter is available in handlers and callbacks, but not in PreStart.
        public override void PreStart() => GetAsyncCallback(() => { Subscribe(); })();

        public override void OnPull()
        {
            if (_isDurable)
                _confirm();
            else
                _ = ReadAsync(Subscribe());
        }

        // Disposal also ends a pending read.
        public override void PostStop() => _ = _reader?.DisposeAsync().AsTask();

        private IAsyncEnumerator<TopicMessage<T>> Subscribe()
        {
            if (_reader is not null)
                return _reader;
            (string? buffer, string? unknown) = _messages.IsDurableChosen ? default : StreamBuffers.Find(GraphInterpreter.Current, this);
            _unknownStage = unknown;
            _reader = _messages.OpenForStream(buffer);
            return _reader;
        }

        // Demand can overtake the later stages, and their failure. The next read confirms the message, so it waits until the stream is at rest.
        private void Confirm()
        {
            if (GraphInterpreter.Current.IsSuspended)
                _confirm();
            else
                _ = ReadAsync(_reader!);
        }

        private async Task ReadAsync(IAsyncEnumerator<TopicMessage<T>> reader) => _onRead(await reader.MoveNextAsync() ? reader.Current : null);
    }
}
