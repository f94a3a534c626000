namespace PeerPigeon.WebRtc.Tests.Sctp;

/// <summary>Two associations on a <see cref="Bottleneck"/>. They connect at once; after <see cref="Start"/> one sends without pause.</summary>
internal sealed class SctpFlow : IFlow
{
    // IP, UDP and DTLS.
    private const int Overhead = 65;
    private const int TrickleBytes = 2_048;

    private static readonly byte[] Message = new byte[16_384];

    private readonly Bottleneck _line;
    private readonly SctpEnd _sender;
    private readonly SctpEnd _receiver;
    private long _timerAt = long.MaxValue;
    private long _trickled;
    private bool _isSending;
    private bool _isTrickling;

    public SctpFlow(Bottleneck line, SctpOptions? options = null)
    {
        options = (options ?? new()) with { SendLimit = 4 * 1024 * 1024 };
        _line = line;
        _sender = new(options, line.Random.Fill);
        _receiver = new(options with { Load = null }, line.Random.Fill) { KeepsMessages = false };
        _sender.Association.Connect(line.Now);
        Pump();
    }

    public long Delivered => _receiver.ReceivedBytes;

    public bool IsDrained => _sender.Association.BufferedBytes == 0;

    public SctpStatistics Statistics => _sender.Association.Statistics;

    public void Start()
    {
        _isSending = true;
        Pump();
    }

    /// <summary>Starts or ends a turn, in which the association gets only a few packets ahead of what it has sent, as in a mesh.</summary>
    public void SetTurn(bool hasTurn)
    {
        _isTrickling = hasTurn;
        Pump();
    }

    /// <summary>Sends one small message, as a link does before a transfer.</summary>
    public void SendMessage(int bytes = 100)
    {
        _sender.Association.TrySend(_line.Now, 1, 53, Message.AsMemory(0, bytes));
        Pump();
    }

    private void Pump()
    {
        while (_isSending && _sender.Association.TrySend(_line.Now, 1, 53, Message) == SctpSend.Sent)
        {
        }

        while (PollSender() is > 0 and var length)
        {
            if (_line.TryForward(length + Overhead, out long arrival))
                Deliver(arrival, _receiver, _sender.Buffer[..length]);
        }

        while (_receiver.Association.Poll(_line.Now, _receiver.Buffer) is > 0 and var length)
        {
            if (_line.Random.NextDouble() >= _line.Loss)
                Deliver(_line.ReturnTime(), _sender, _receiver.Buffer[..length]);
        }

        long deadline = Math.Min(_sender.Association.Deadline, _receiver.Association.Deadline);
        if (deadline >= _timerAt)
            return;
        _timerAt = deadline;
        _line.At(deadline, () => OnTimer(deadline));
    }

    private int PollSender()
    {
        for (; _isTrickling && _trickled - Statistics.BytesSent < 2 * TrickleBytes; _trickled += TrickleBytes)
            _sender.Association.TrySend(_line.Now, 1, 53, Message.AsMemory(0, TrickleBytes));
        return _sender.Association.Poll(_line.Now, _sender.Buffer);
    }

    private void Deliver(long at, SctpEnd to, byte[] packet) => _line.At(at, () =>
    {
        to.Association.Receive(_line.Now, packet);
        to.Association.EndReceive(_line.Now);
        Pump();
    });

    private void OnTimer(long deadline)
    {
        if (deadline != _timerAt)
            return;
        _timerAt = long.MaxValue;
        _sender.Association.OnDeadline(_line.Now);
        _receiver.Association.OnDeadline(_line.Now);
        Pump();
    }
}
