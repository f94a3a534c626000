using System.Text;
using System.Threading.Channels;

namespace PeerPigeon.Actors.Common;

/// <summary>A file in the state directory that is written in the background, and whose loss costs no data.</summary>
internal sealed class BackgroundFile
{
    private readonly Channel<string> _pending =
        Channel.CreateBounded<string>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });

    private readonly string _path;
    private readonly Task _writing;

    /// <param name="maxBytes">A larger file is ignored.</param>
    /// <param name="onFailed">Called when a write fails after one that did not.</param>
    public BackgroundFile(string path, long maxBytes, Action<Exception> onFailed)
    {
        _path = path;
        try
        {
            Content = File.Exists(path) && new FileInfo(path).Length <= maxBytes ? File.ReadAllText(path) : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            Content = null;
        }

        _writing = WriteAsync(onFailed);
    }

    /// <summary>What the file held when it was opened; null if it could not be read.</summary>
    public string? Content { get; }

    /// <summary>Replaces the content. It never blocks.</summary>
    public void Write(string content) => _pending.Writer.TryWrite(content);

    /// <summary>Completes when the last content has been written.</summary>
    public Task CloseAsync()
    {
        _pending.Writer.TryComplete();
        return _writing;
    }

    private async Task WriteAsync(Action<Exception> onFailed)
    {
        string? written = Content;
        bool isFailing = false;
        await foreach (string text in _pending.Reader.ReadAllAsync())
        {
            try
            {
                if (text != written)
                    StateFiles.Write(_path, Encoding.UTF8.GetBytes(text), replace: true);
                written = text;
                isFailing = false;
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                if (!isFailing)
                    onFailed(error);
                isFailing = true;
            }
        }
    }
}
