namespace PeerPigeon.Simulation;

/// <summary>Checks that a subscription receives each publisher's messages in order and once, and that it is notified of gaps.</summary>
internal sealed class TopicsInOrder(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    private readonly List<Message> _messages = [];
    private readonly Dictionary<(ServiceProcess Subscriber, ServiceProcess Publisher), int> _last = [];
    private readonly Dictionary<ServiceProcess, long> _reportedMisses = [];

    public int Deliveries { get; private set; }

    /// <summary>Registers a message that is about to be published, and returns its number.</summary>
    public int Publish(ServiceProcess publisher)
    {
        _messages.Add(new(publisher));
        return _messages.Count - 1;
    }

    public void Accepted(int number) => _messages[number].IsAccepted = true;

    public bool HasReceived(ServiceProcess subscriber, int number) =>
        _last.GetValueOrDefault((subscriber, _messages[number].Publisher), -1) >= number;

    public void Received(ServiceProcess subscriber, int number, long missed)
    {
        Deliveries++;
        Message message = _messages[number];
        missed += _reportedMisses.GetValueOrDefault(subscriber);
        if (_last.TryGetValue((subscriber, message.Publisher), out int last))
        {
            if (number <= last)
                Report($"order {subscriber} {message.Publisher}", $"{subscriber} received #{number} of {message.Publisher} after #{last}");
            else
                missed -= _messages[(last + 1)..number].Count(skipped => skipped.IsAccepted && skipped.Publisher == message.Publisher);
        }

        if (missed < 0)
            Report($"gap {subscriber}", $"{subscriber} was not notified of {-missed} messages of {message.Publisher} between #{last} and #{number}");
        _reportedMisses[subscriber] = Math.Max(missed, 0);
        _last[(subscriber, message.Publisher)] = Math.Max(last, number);
    }

    private sealed record Message(ServiceProcess Publisher)
    {
        public bool IsAccepted { get; set; }
    }
}
