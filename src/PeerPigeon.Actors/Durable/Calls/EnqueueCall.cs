using System.Diagnostics;
using System.Runtime.InteropServices;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Actors.Telemetry;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Validates and serializes the durable messages of one call, on the caller's thread. Each has its own span and duration.</summary>
internal sealed class EnqueueCall(MessagingCalls messaging, MeshView view) : IDisposable
{
    private readonly List<Enqueue> _messages = new(capacity: 1);
    private readonly List<SendOperation> _operations = new(capacity: 1);
    private long _bytes;

    public EnqueueBatch ToBatch() => new([.. _messages]);

    public Enqueue Add(To to, string topic, object? value, TimeSpan expiresIn, CallOptions? options)
    {
        options ??= CallOptions.Default;
        ApplicableOptions.CheckDurableMessage(options);
        long lifetime = DurableId.LifetimeOf(expiresIn);
        _operations.Add(SendOperation.Enqueue(topic, view));
        TopicPayload payload = messaging.Payload(topic, value, options, isDurable: true);
        _bytes += payload.Cost;
        _messages.Add(new Enqueue(to, payload, lifetime, options));
        return _messages[^1];
    }

    public void AddRange(IEnumerable<MeshPubSub.Enqueue> messages)
    {
        foreach (MeshPubSub.Enqueue message in messages)
        {
            int index = _messages.Count;
            Activity? parent = Activity.Current;
            try
            {
                AddElement(message);
            }
            catch (MeshException error)
            {
                throw error.At(index).ForBatch();
            }
            catch (ArgumentException error)
            {
                throw new ArgumentException($"messages[{index}]: {error.Message}", nameof(messages), error);
            }
            finally
            {
                // The spans are siblings.
                if (Activity.Current != parent)
                    Activity.Current = parent;
            }
        }
    }

    public void Fail(Exception error)
    {
        foreach (ref SendOperation operation in CollectionsMarshal.AsSpan(_operations))
            operation.Fail(error);
    }

    public void Dispose()
    {
        foreach (SendOperation operation in _operations)
            operation.End();
    }

    private void AddElement(MeshPubSub.Enqueue message)
    {
        ArgumentNullException.ThrowIfNull(message);
        if (message.To.IsAll)
            throw new ArgumentException("a message to all members has a commit of its own; use EnqueueAllAsync", nameof(message));
        if (_messages.Count == EnqueueBatch.MaxMessages)
            throw new MeshException(MeshErrors.TooLarge, $"the batch has more than the limit of {EnqueueBatch.MaxMessages} messages; split it");
        Add(message.To, message.Topic, message.Message, message.ExpiresIn, message.Options);
        if (_bytes > EnqueueBatch.MaxBytes)
            throw new MeshException(MeshErrors.TooLarge, $"the batch reaches {_bytes} bytes, and the limit is {EnqueueBatch.MaxBytes}; split it");
    }
}
