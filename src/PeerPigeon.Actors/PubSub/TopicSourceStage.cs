using Akka.Streams;
using Akka.Streams.Implementation.Fusing;
using Akka.Streams.Stage;

namespace PeerPigeon.Actors.PubSub;

/// <summary>Emits the messages of a subscription on demand.</summary>
/// <remarks><c>Source.From</c> resumes on the thread pool, which would take a test out of virtual time.</remarks>
internal sealed class TopicSourceStage<T>(IAsyncEnumerable<TopicMessage<T>> messages) : GraphStage<SourceShape<TopicMessage<T>>>
{
    public override SourceShape<TopicMessage<T>> Shape { get; } = new(new Outlet<TopicMessage<T>>("MeshTopic.out"));

    protected override GraphStageLogic CreateLogic(Attributes inheritedAttributes) => new Logic(Shape, messages);

    private sealed class Logic : OutGraphStageLogic
    {
        private readonly IAsyncEnumerable<TopicMessage<T>> _messages;
        private readonly Action<TopicMessage<T>?> _onRead;
        private readonly Action _confirm;
        private IAsyncEnumerator<TopicMessage<T>>? _reader;
        private bool _isDurable;

        public Logic(SourceShape<TopicMessage<T>> shape, IAsyncEnumerable<TopicMessage<T>> messages) : base(shape)
        {
            _messages = messages;
            _onRead = GetAsyncCallback<TopicMessage<T>?>(message =>
            {
                _isDurable = message?.MessageId is not null;
                if (message is null)
                    CompleteStage();
                else
                    Push(shape.Outlet, message);
            });
            _confirm = GetAsyncCallback(Confirm);
            SetHandler(shape.Outlet, this);
        }

        public override void PreStart() => _reader = _messages.GetAsyncEnumerator();

        public override void OnPull()
        {
            if (_isDurable)
                _confirm();
            else
                _ = ReadAsync();
        }

        // Disposal also ends a pending read.
        public override void PostStop() => _ = _reader?.DisposeAsync().AsTask();

        // Demand can overtake the later stages, and their failure. The next read confirms the message, so it waits until the stream is at rest.
        private void Confirm()
        {
            if (GraphInterpreter.Current.IsSuspended)
                _confirm();
            else
                _ = ReadAsync();
        }

        private async Task ReadAsync() => _onRead(await _reader!.MoveNextAsync() ? _reader.Current : null);
    }
}
