using Akka.Streams;
using Akka.Streams.Stage;

namespace PeerPigeon.Actors;

/// <summary>Emits the messages of a subscription on demand.</summary>
/// <remarks><c>Source.From</c> resumes on the thread pool, which would take a test out of virtual time.</remarks>
internal sealed class TopicSourceStage<T>(IAsyncEnumerable<TopicMessage<T>> messages) : GraphStage<SourceShape<TopicMessage<T>>>
{
    public override SourceShape<TopicMessage<T>> Shape { get; } = new(new("MeshTopic.out"));

    protected override GraphStageLogic CreateLogic(Attributes inheritedAttributes) => new Logic(Shape, messages);

    private sealed class Logic : OutGraphStageLogic
    {
        private readonly IAsyncEnumerable<TopicMessage<T>> _messages;
        private readonly Action<TopicMessage<T>?> _onRead;
        private IAsyncEnumerator<TopicMessage<T>>? _reader;
        private bool _hasWarned;

        public Logic(SourceShape<TopicMessage<T>> shape, IAsyncEnumerable<TopicMessage<T>> messages) : base(shape)
        {
            _messages = messages;
            _onRead = GetAsyncCallback<TopicMessage<T>?>(message =>
            {
                if (message is null)
                    CompleteStage();
                else
                    Emit(shape.Outlet, message);
            });
            SetHandler(shape.Outlet, this);
        }

        public override void PreStart() => _reader = _messages.GetAsyncEnumerator();

        public override void OnPull() => _ = ReadAsync(_reader!);

        // Disposal also ends a pending read.
        public override void PostStop() => _ = _reader?.DisposeAsync().AsTask();

        // A stage cannot see what happens downstream: a buffer's demand looks the same as that of a stage that has finished its work.
        private void Emit(Outlet<TopicMessage<T>> outlet, TopicMessage<T> message)
        {
            if (!_hasWarned && message.Handle.Delivery is { } durable)
            {
                _hasWarned = true;
                MeshLog.SourceConfirmsOnDemand.To(durable.Context.Log, message.Topic);
            }

            Push(outlet, message);
        }

        private async Task ReadAsync(IAsyncEnumerator<TopicMessage<T>> reader) => _onRead(await reader.MoveNextAsync() ? reader.Current : null);
    }
}
